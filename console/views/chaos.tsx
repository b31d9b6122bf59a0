import { useRef, useState } from 'preact/hooks';
import type { RequestFor } from '../../client/api/request.ts';
import { shortTime } from '../../client/text/spans.ts';
import { api } from '../client.ts';
import { usePoll } from '../hooks.ts';
import { refusalOf } from '../model/requests.ts';
import { type Done, serverRoutes } from '../model/server-routes.ts';
import type { TenantDocument } from '../model/types.ts';
import type { WriterSlice, WriterStatus } from '../model/wire.ts';
import { gapLines, summarizeLatency, summarizeWrites, windowOf } from '../model/writer.ts';
import { useAction } from '../use-action.ts';
import { Chart } from './chart.tsx';
import { ActionDialog, useCommand } from './dialog.tsx';
import { Outcome } from './outcome.tsx';
import { Panel, Refusal } from './parts.tsx';

const secondsShown = 90;

const Writes = ({
  writer,
  slices,
}: {
  readonly writer: WriterStatus;
  readonly slices: readonly WriterSlice[];
}) => {
  const { writes, latency } = windowOf(slices, Date.now(), secondsShown);
  const gaps = gapLines(writer.gaps);
  return (
    <>
      <Chart
        title="Writes"
        summary={summarizeWrites(writer)}
        data={writes as never}
        lines={[{ name: 'Writes per second', colour: '--line-1' }]}
        format={(value) => `${Math.round(value)}/s`}
        max={400}
        gaps={gaps}
      />
      <Chart
        title="Write latency"
        summary={summarizeLatency(slices)}
        data={latency as never}
        lines={[
          { name: 'Median', colour: '--line-1' },
          { name: 'Maximum', colour: '--line-2', isDashed: true },
        ]}
        format={shortTime}
        height={110}
      />
    </>
  );
};

/** Injects faults and charts their effect on a client that writes continuously. */
export function Chaos({
  tenant,
  onChanged,
}: {
  readonly tenant: TenantDocument;
  readonly onChanged: () => void;
}) {
  const { tenantId, members } = tenant;
  const slices = useRef<WriterSlice[]>([]);
  const run = useAction<Done>();
  const [isStoppingAll, setStoppingAll] = useState(false);
  const [chosen, setChosen] = useState('');
  const command = useCommand();
  const { data, refresh } = usePoll(
    `local ${tenantId}`,
    async () => {
      const after = String(slices.current.at(-1)?.at ?? 0);
      const status = await api.call(serverRoutes.chaosStatus({ query: { after } }));
      const oldest = Date.now() - secondsShown * 1_000;
      const own = status.writer?.tenantId === tenantId ? status.writer.slices : [];
      slices.current = [...slices.current, ...own].filter(({ at }) => at > oldest);
      return status;
    },
    { minMs: 500, maxMs: 4_000 },
  );
  const changed = () => {
    refresh();
    onChanged();
  };
  const submit = (title: string, call: RequestFor<Done>) =>
    run.submit({ title, call, describe: ({ body }) => body.message ?? `${title}: done.`, onDone: changed });
  const inject = (title: string, body: object) => submit(title, serverRoutes.injectFault({ body }));
  const writer = data?.writer?.tenantId === tenantId ? data.writer : undefined;
  const refusal = writer ? undefined : (refusalOf(tenant, 'connect') ?? refusalOf(tenant, 'issue'));
  const running = members.filter(({ role }) => role === 'voting');
  const leader = running.find(({ isLeader }) => isLeader);
  const member = running.find(({ name }) => name === chosen) ?? leader ?? running[0];
  const faults = member && [
    {
      title: 'Kill etcd',
      body: { do: 'kill-member', member: member.name },
      words: ['chaos', 'kill-member', member.name],
    },
    {
      title: 'Stop task',
      body: { do: 'stop-task', member: member.name, hard: true },
      words: ['chaos', 'stop-task', member.name, '--hard'],
    },
    {
      title: 'Isolate member',
      body: { do: 'cut', member: member.name },
      words: ['chaos', 'cut', member.name],
    },
    {
      title: `Isolate ${member.zone}`,
      body: { do: 'cut-zone', zone: member.zone },
      words: ['chaos', 'cut', '--zone', member.zone],
    },
    {
      title: 'Slow down disk',
      body: { do: 'slow', member: member.name },
      words: ['chaos', 'slow', member.name],
    },
    {
      title: 'Fill disk',
      body: { do: 'fill-disk', member: member.name },
      words: ['chaos', 'fill-disk', member.name],
    },
    {
      title: 'Corrupt data',
      body: { do: 'corrupt', member: member.name },
      words: ['chaos', 'corrupt', member.name],
    },
  ];
  return (
    <Panel
      title="Fault injection"
      class="chaos"
      aside={
        <button
          type="button"
          class={writer ? '' : 'main'}
          disabled={Boolean(refusal) || run.isPending}
          onClick={() =>
            writer
              ? submit('Stop writes', serverRoutes.stopWriter())
              : submit('Start test writes', serverRoutes.startWriter({ body: { tenantId } }))
          }
        >
          {writer ? 'Stop writes' : 'Start test writes'}
        </button>
      }
    >
      <Refusal reason={refusal} />
      {writer && <Writes writer={writer} slices={slices.current} />}
      {member && (
        <label class="field">
          <span>Member</span>
          <select value={member.name} onChange={(event) => setChosen(event.currentTarget.value)}>
            {running.map(({ name, zone, isLeader }) => (
              <option key={name} value={name}>
                {name}, {zone}
                {isLeader ? ', leader' : ''}
              </option>
            ))}
          </select>
        </label>
      )}
      <fieldset class="faults" disabled={run.isPending}>
        {faults?.map(({ title, body, words }) => (
          <button key={title} type="button" title={command(words)} onClick={() => inject(title, body)}>
            {title}
          </button>
        ))}
        {member && (
          <button type="button" class="danger" onClick={() => setStoppingAll(true)}>
            Stop all members
          </button>
        )}
        {data && data.faults.length > 0 && (
          <button
            type="button"
            class="main"
            title={command(['chaos', 'heal'])}
            onClick={() => inject('Clear all faults', { do: 'heal' })}
          >
            Clear all faults
          </button>
        )}
      </fieldset>
      <Outcome of={run} />
      <div role="status">
        {data?.faults.map(({ what, target, since }) => (
          <p key={`${what}${target}`} class="facts">
            {what}: {target}, for {shortTime(Date.now() - Date.parse(since))}
          </p>
        ))}
      </div>
      {isStoppingAll && (
        <ActionDialog
          title="Stop all members"
          description="Stops the tasks of all members at once. Clients cannot connect until the tenant has recovered."
          name={tenantId}
          fields={[]}
          plan={() => ({
            call: serverRoutes.injectFault({ body: { do: 'stop-all', tenant: tenantId } }),
            words: ['chaos', 'stop-all', tenantId],
          })}
          onDone={() => {
            setStoppingAll(false);
            changed();
          }}
        />
      )}
    </Panel>
  );
}
