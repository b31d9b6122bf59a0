/** An API server's action on its etcd and the result. */
export interface Line {
  /** ms since the epoch, when it began. */
  readonly at: number;
  /** How long it took. */
  readonly ms: number;
  /**
   * `write`: created an object. `renew`: updated the lock of a leader election. `probe`: asked whether it is ready.
   * `see`: a watch reported an object. `watch-end`: a watch has ended. `relist`: read all names before it watches
   * again.
   */
  readonly did: 'write' | 'renew' | 'probe' | 'see' | 'watch-end' | 'relist';
  /** `<resource>/<object>`, or the resource of a watch. */
  readonly name?: string;
  readonly names?: readonly string[];
  /** Absent if the action succeeded. */
  readonly error?: string;
}
