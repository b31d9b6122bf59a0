import { expect, onTestFinished, test, vi } from 'vitest';
import { LastingFaults } from '../../local/chaos/lasting.ts';

test('a stop ends a freeze at once, and a partition only when the processes have exited', async () => {
  const task = { taskArn: 'task', stopping: false, running: true };
  const faults = new LastingFaults({ tasks: () => [task] }, () => new Date());
  onTestFinished(async () => void (await faults.end(() => true)));
  const fault = { target: 'm00000001', zone: 'a', how: '', end: () => undefined };
  faults.keep({ ...fault, what: 'cut', endsWith: ['task'] });
  faults.keep({ ...fault, what: 'partition', endsAfter: ['task'] });
  const remain = (kinds: string[]) =>
    vi.waitFor(() => expect(faults.list().map(({ what }) => what)).toEqual(kinds), 10_000);
  task.stopping = true;
  await remain(['partition']);
  task.running = false;
  await remain([]);
});
