import * as z from 'zod';

/**
 * Labels become tags of tasks and volumes, so they have the limits of tags (ECS API reference, Tag): a key of 1 to 128 and a
 * value of up to 256 letters, digits, spaces and `+ - = . _ : / @`, neither of which begins with `aws:` in any case.
 */
const tagText = (most: number) =>
  z
    .string()
    .max(most)
    .regex(/^[\p{L}\p{Z}\p{N}_.:/=+\-@]*$/u, 'may have letters, digits, spaces and + - = . _ : / @')
    .refine((text) => !/^aws:/i.test(text), 'must not begin with "aws:"');

/**
 * Keys of etcd-nanny's own tags (adapters/tags.ts), which find disks and limit IAM policies, and of ECS's tags
 * (EBSTagSpecification). IAM ignores the case of tag keys.
 */
const reserved = /^(etcd-nanny:|AmazonECS(Created|Managed)$)/i;

/** A resource has 50 tags at most: at least three are ours, and ECS adds two to a volume. */
export const mostLabels = 45;

export const labelsSchema = z
  .record(
    tagText(128)
      .min(1)
      .refine((key) => !reserved.test(key), 'is reserved'),
    tagText(256),
  )
  .refine((labels) => Object.keys(labels).length <= mostLabels, `must be at most ${mostLabels}`);

export type Labels = Readonly<z.infer<typeof labelsSchema>>;

export const labelsText = (labels: Labels): string =>
  Object.entries(labels)
    .map((label) => label.join('='))
    .join(', ') || 'none';
