const smallestStepBytes = 8 * 1024 * 1024;

/**
 * Divides the sizes of a database into steps of 10 %. The leader's nanny reports when the size of the data reaches
 * another step, so `dataBytes` in the record is accurate to a step. Sizes below half of the smallest quota are one step.
 */
export const dataSizeStep = (bytes = 0): number =>
  Math.floor(Math.log(Math.max(1, bytes / smallestStepBytes)) / Math.log(1.1));

/** The size of the data in a member's status; undefined unless that member is the leader. */
export const leaderDataBytes = ({
  self,
}: {
  readonly self?:
    | { readonly etcdId: string; readonly leader: string; readonly dbSizeInUse: number }
    | undefined;
}): number | undefined => (self !== undefined && self.leader === self.etcdId ? self.dbSizeInUse : undefined);
