import { useState } from 'preact/hooks';
import { formatLogFields } from '../../client/text/log-fields.ts';
import { api } from '../client.ts';
import { logsLink } from '../model/route.ts';
import { clock } from '../model/time.ts';
import { containsWords } from '../model/timeline.ts';
import type { LogLine, LogsPage } from '../model/types.ts';
import { usePagedList } from '../use-paged-list.ts';
import { useCommand } from './dialog.tsx';
import { ListFooter } from './list-footer.tsx';
import { Code, ErrorMessage, Panel } from './parts.tsx';

interface LogsProps {
  readonly tenantId: string;
  /** Empty for all members. */
  readonly member: string;
}

export function Logs({ tenantId, member }: LogsProps) {
  const [members, setMembers] = useState<LogsPage['members']>([]);
  const [search, setSearch] = useState('');
  const [onlyProblems, setOnlyProblems] = useState(false);
  const command = useCommand();
  const matches = (line: LogLine): boolean =>
    !(onlyProblems && ['debug', 'info'].includes(line.level)) &&
    containsWords(`${line.source} ${line.level} ${line.message} ${formatLogFields(line.fields)}`, search);
  const isUnlisted = member !== '' && !members.some(({ name }) => name === member);
  return (
    <Panel title="Logs" class="logs" aside={<small>Newest first, updated automatically</small>}>
      <search class="filters">
        <input
          type="search"
          aria-label="Filter log lines"
          placeholder="Filter by text"
          value={search}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
        <select
          aria-label="Member"
          value={member}
          onChange={(event) => {
            location.hash = logsLink(tenantId, event.currentTarget.value);
          }}
        >
          <option value="">Member: all</option>
          {isUnlisted && <option>{member}</option>}
          {members.map(({ name, current }) => (
            <option key={name} value={name}>
              {current ? name : `${name} (removed)`}
            </option>
          ))}
        </select>
        <label class="check">
          <input
            type="checkbox"
            checked={onlyProblems}
            onChange={(event) => setOnlyProblems(event.currentTarget.checked)}
          />
          Only warnings and errors
        </label>
      </search>
      <Lines key={member} tenantId={tenantId} member={member} matches={matches} onMembers={setMembers} />
      <Code
        text={command(['logs', tenantId, ...(member === '' ? [] : [member]), '--follow'])}
        what="the command"
      />
    </Panel>
  );
}

interface LinesProps extends LogsProps {
  readonly matches: (line: LogLine) => boolean;
  readonly onMembers: (members: LogsPage['members']) => void;
}

function Lines({ tenantId, member, matches, onMembers }: LinesProps) {
  const list = usePagedList<LogLine>({
    async read(cursor) {
      const query = { limit: '200', ...(member && { member }), ...(cursor && { cursor }) };
      const page = await api.call('getLogs', { tenantId, query });
      onMembers(page.members);
      return page;
    },
    idOf: ({ id }) => id,
    // CloudWatch Logs allows few requests per second, so a filter does not cause more of them.
    isEnough: (lines) => lines.length > 0,
    interval: { minMs: 3_000, maxMs: 15_000 },
  });
  const lines = (list.items ?? []).filter(matches);
  const now = Date.now();
  return (
    <>
      {list.problem && <ErrorMessage>{list.problem}</ErrorMessage>}
      {lines.length > 0 && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: the list must be scrollable by keyboard
        <ol aria-label="Log lines" tabIndex={0}>
          {lines.map(({ id, at, member: name, source, level, message, fields }) => (
            <li key={id} data-level={level}>
              <span class="origin">
                <time dateTime={at} title={at}>
                  {clock(at, now)}
                </time>
                <span>{name}</span>
                <span>{source}</span>
                <b>{level}</b>
              </span>
              <p>
                {message} <span>{formatLogFields(fields)}</span>
              </p>
            </li>
          ))}
        </ol>
      )}
      <ListFooter list={list} shown={lines.length} noun="line" />
    </>
  );
}
