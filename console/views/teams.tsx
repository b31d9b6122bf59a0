import type { Answer } from '../../client/api/request.ts';
import { costNote, measuresOf, monthlyCost, teamWarnings } from '../../client/text/teams.ts';
import { api } from '../client.ts';
import { usePoll } from '../hooks.ts';
import { teamsLink, tenantLink } from '../model/route.ts';
import { DataTable } from './data-parts.tsx';
import { ErrorMessage, Panel } from './parts.tsx';

/** Each poll reads the record of every team's tenants. */
const useTeams = (intervalMs: number) =>
  usePoll('teams', () => api.call('listTeams'), { minMs: intervalMs, maxMs: 4 * intervalMs });

/** Shown only to a user who can see a team. */
export function TeamsLink() {
  const { data } = useTeams(600_000);
  return data?.items.length ? <a href={teamsLink}>Teams</a> : null;
}

export function Teams() {
  const { data, problem } = useTeams(15_000);
  const [first] = data?.items ?? [];
  return (
    <main class="teams">
      <header class="head">
        <div>
          <p class="crumbs">
            <a href="#/">Tenants</a> /
          </p>
          <h1>Teams</h1>
        </div>
      </header>
      {problem && <ErrorMessage>{problem}</ErrorMessage>}
      {!first && !problem && <p class="empty">{data ? 'There are no teams to show.' : 'Loading…'}</p>}
      {data?.items.map((team) => (
        <TeamPanel key={team.name} team={team} />
      ))}
      {first && <p class="note">{costNote(first)}</p>}
    </main>
  );
}

function TeamPanel({ team }: { readonly team: Answer<'Team'> }) {
  return (
    <Panel title={team.name} aside={<code>{team.prefix}*</code>}>
      <dl class="team-usage">
        {measuresOf(team).map(({ title, text, share }) => (
          <div key={title}>
            <dt>{title}</dt>
            <dd>
              {text}
              {share !== undefined && (
                <meter value={share} high={0.8} optimum={0} aria-label={`${title}: ${text}`} />
              )}
            </dd>
          </div>
        ))}
        <div>
          <dt>Per month</dt>
          <dd>{monthlyCost(team.cost.usdPerMonth)}</dd>
        </div>
      </dl>
      {teamWarnings(team).map((text) => (
        <ErrorMessage key={text}>{text}</ErrorMessage>
      ))}
      {team.tenants.length > 0 && (
        <details>
          <summary>Share of each tenant</summary>
          <DataTable
            header={['Tenant', 'vCPU', 'Storage', 'Largest size', 'Per month']}
            rows={team.tenants.map(({ tenantId, vcpu, storageGiB, size, usdPerMonth }) => ({
              name: <a href={tenantLink(tenantId)}>{tenantId}</a>,
              cells: [vcpu, `${storageGiB} GiB`, size, monthlyCost(usdPerMonth)],
            }))}
          />
        </details>
      )}
    </Panel>
  );
}
