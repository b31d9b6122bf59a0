import { isIPv4, isIPv6 } from 'node:net';
import { NotThisTaskError } from './admit.ts';

/** An IPv4-mapped address (RFC 4291, section 2.5.5.2) as a URL's host has it, such as `[::ffff:a00:1]`. */
const mapped = /^\[::ffff:([0-9a-f]{1,4}):([0-9a-f]{1,4})\]$/;

/**
 * The IPv4 address of a caller. Private APIs are dual-stack (terraform-provider-aws#48356), so API Gateway may give it in
 * an IPv6 form. The join API's VPC endpoint has only IPv4 addresses, so no task calls from any other IPv6 address.
 *
 * @throws NotThisTaskError
 */
export function callerAddress(sourceIp: string): string {
  if (isIPv4(sourceIp)) return sourceIp;
  // The URL parser gives every spelling of an IPv6 address the same form.
  const host = isIPv6(sourceIp) ? URL.parse(`http://[${sourceIp}]`)?.hostname : undefined;
  const groups = mapped.exec(host ?? '')?.slice(1);
  if (groups === undefined)
    throw new NotThisTaskError(
      `API Gateway gives the caller's address as "${sourceIp}", which is no form of an IPv4 address and so cannot be compared with the task's. Check that the join API's VPC endpoint uses only IPv4.`,
    );
  return groups
    .map((group) => Number.parseInt(group, 16))
    .flatMap((group) => [group >> 8, group & 0xff])
    .join('.');
}
