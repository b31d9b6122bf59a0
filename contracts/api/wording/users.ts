const subject = "etcd's users, roles and passwords, and whether authentication is on,";

/** What a restore, clone or failover does to etcd's users. */
export const userEffects = {
  current: `Users are kept: ${subject} are as they are now.`,
  unsaved: `Users are kept: ${subject} are as they are now. A full snapshot is taken first to save them.`,
  newest: `Users are kept: ${subject} are those of the newest usable full snapshot`,
} as const;
