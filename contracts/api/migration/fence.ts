import { fnv1a } from '../../lib/fnv1a.ts';

/*
 * A source is fenced with etcd's alarm CORRUPT, raised for a member ID that no member has. The ID names the tenant and
 * the attempt, so that a late rollback of one attempt cannot lift the fence of the next.
 */

/** "fence", as far as hexadecimal digits can spell it. */
const marker = 'fece';
const hex = (value: number, digits: number): string => value.toString(16).padStart(digits, '0');

/** @param id the tenant's unique id */
export const fenceOf = (id: string, attempt: number): string =>
  `${marker}${hex(fnv1a(id), 8)}${hex(attempt % 0x1_0000, 4)}`;

/** Whether the member ID of an alarm is that of any migration's fence. */
export const isFence = (memberId: string): boolean => memberId.length === 16 && memberId.startsWith(marker);
