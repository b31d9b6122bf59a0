import { expect, test } from 'vitest';
import { readFields } from '../../../contracts/api/values/fields.ts';

test('a field takes text in the unit that its name ends with', () => {
  const raw = {
    storageGiB: '10 GB',
    quotaMiB: '2g',
    unreachableSeconds: '1m30s',
    zoneOutageHoldMinutes: '30',
    backup: { intervalMinutes: '1h', drillHours: 24 },
    maintenanceWindow: 'sun 03:30 2h',
    version: '3.6',
    days: ['sat'],
  };
  const { value, problems, readings } = readFields(raw);
  expect(problems).toEqual([]);
  expect(value).toEqual({
    storageGiB: 10,
    quotaMiB: 2_048,
    unreachableSeconds: 90,
    zoneOutageHoldMinutes: 30,
    backup: { intervalMinutes: 60, drillHours: 24 },
    maintenanceWindow: { days: ['sun'], start: '03:30', minutes: 120 },
    version: '3.6',
    days: ['sat'],
  });
  expect(readings[0]).toEqual({ field: 'storageGiB', text: '10 GB', value: 10 });
  expect(readings).toHaveLength(6);
});

test('each text that is unparsable or ambiguous is reported as a problem of its field', () => {
  expect(readFields({ spec: { backup: { drillHours: '90m' }, storageGiB: '1.500' } }).problems).toEqual([
    { field: 'spec.backup.drillHours', message: 'is 1.5 hours, and must be a whole number of hours' },
    { field: 'spec.storageGiB', message: 'may mean 1.5 or 1500: write one of them' },
  ]);
});

test('labels stay as they are, also if a name ends with a unit', () => {
  const labels = { retentionDays: '30', diskGiB: 'two' };
  expect(readFields({ labels, spec: { labels } })).toEqual({
    value: { labels, spec: { labels } },
    problems: [],
    readings: [],
  });
});

test('a bundle of certificates, a number of revisions and the restore point "latest" are read', () => {
  const pem = (text: string) => `-----BEGIN CERTIFICATE-----\n${text}\n-----END CERTIFICATE-----\n`;
  expect(readFields({ clientCas: pem('A') + pem('B'), autoCompaction: 10_000, to: 'latest' }).value).toEqual({
    clientCas: [pem('A'), pem('B')],
    autoCompaction: { mode: 'revision', retentionRevisions: 10_000 },
    to: 'newest',
  });
});
