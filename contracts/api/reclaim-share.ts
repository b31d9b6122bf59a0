/** Above this share of the quota, the control plane reclaims space before etcd raises NOSPACE. */
export const reclaimShare = 0.85;
