import * as z from 'zod';
import { isoTimeSchema, memberNameSchema } from '../../../contracts/spec/names.ts';
import { writerOf } from '../part.ts';

/** The EBS volumes that have outlived their tasks. ownership.ts defines the terms. */
export const disksSchema = z.strictObject({
  /** When a cleanup of the disks was requested. The sweep removes this field when the cleanup is complete. */
  leftSince: isoTimeSchema.optional(),
  /** The newest former members. Their disks may be deleted unless they are kept. */
  formerMembers: z.array(memberNameSchema).optional(),
  /** Whose disks are disposable: former workers, and former members that never served. */
  unused: z.array(memberNameSchema).optional(),
  /** Members of a replaced cluster and unknown members, and until when their disks are kept. */
  kept: z.record(memberNameSchema, isoTimeSchema).optional(),
});

export const withDisks = writerOf('disks', disksSchema);
