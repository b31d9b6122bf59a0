// The nanny's own changes to the command line that the control plane has rendered. Of two equal flags, etcd takes the last.

export interface EtcdCommand {
  readonly program: string;
  readonly arguments: readonly string[];
  /** More arguments, for the next start only. */
  readonly once?: readonly string[];
}

export const isSameCommand = (a: EtcdCommand, b: EtcdCommand): boolean =>
  JSON.stringify([a.program, a.arguments]) === JSON.stringify([b.program, b.arguments]);

/** Further flags that turn off the comparison with the peers at etcd's start. */
export const noInitialCheck = (etcdArguments: readonly string[]): string[] =>
  etcdArguments.flatMap((argument) => {
    const changed = argument.replace(/(initial-corrupt-check|InitialCorruptCheck)=true/, '$1=false');
    return changed === argument ? [] : changed;
  });
