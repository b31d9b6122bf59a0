/** etcd stops in about 1.6 s. With the hand-over before it this stays below ECS's default stopTimeout of 30 s. */
export const stopGraceMs = 20_000;
/**
 * Without a leader, etcd's stop waits up to 7 s for requests that will not be answered (Etcd.Close in embed/etcd.go:
 * ReqTimeout). A recovery waits for that stop. SIGKILL loses nothing, because every accepted write is in etcd's log.
 */
export const leaderlessGraceMs = 500;
/**
 * How long etcd may take to stop before it is started again. If another member is lost just then, requests that cannot
 * end would delay the stop by 7 s, and the cluster would have no quorum for as long. SIGKILL loses nothing here either.
 */
export const swapGraceMs = 3_000;
