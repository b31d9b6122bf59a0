import { expect, test } from 'vitest';
import { forbiddenAdvice, unreachableAdvice } from '../../../client/api/network-advice.ts';

const publicUrl = 'https://abc123.execute-api.eu-west-1.amazonaws.com';
const privateUrl = `${publicUrl}/private`;
const forbidden = { 'x-amzn-errortype': 'ForbiddenException' };

test.each([
  [publicUrl, forbidden, /VPC endpoint for execute-api with private DNS/],
  [publicUrl, { ...forbidden, 'apigw-requestid': 'r1' }, /^$/],
  ['https://nanny.example.com', forbidden, /^$/],
  [privateUrl, forbidden, /privateApi does not list/],
])('a 403 of %s with the headers %j gets the advice %s', (url, headers, advice) => {
  expect(forbiddenAdvice(url, new Headers(headers))).toMatch(advice);
});

test.each([
  [privateUrl, 'ENOTFOUND', /This is a private API/],
  [privateUrl, 'ECONNRESET', /^$/],
  [publicUrl, 'ENOTFOUND', /^$/],
])('a request to %s that fails with %s gets the advice %s', (url, code, advice) => {
  expect(unreachableAdvice(url, new TypeError('fetch failed', { cause: { code } }))).toMatch(advice);
});
