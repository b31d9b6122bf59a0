import './no-eval.ts';
import { render } from 'preact';
import { useEffect } from 'preact/hooks';
import { FleetAvailability } from './views/availability.tsx';
import 'uplot/dist/uPlot.min.css';
import './style/base.css';
import './style/parts.css';
import './style/fleet.css';
import './style/fleet-state.css';
import './style/overview.css';
import './style/summary.css';
import './style/tabs.css';
import './style/settings.css';
import './style/lists.css';
import './style/data.css';
import './style/availability.css';
import './style/teams.css';
import './style/outcome.css';
import './style/deleted.css';
import { shortTime } from '../client/text/spans.ts';
import { api, storeTokenFromUrl } from './client.ts';
import { useLostSince, useNow, usePoll, useRoute } from './hooks.ts';
import { serverRoutes } from './model/server-routes.ts';
import { AboutContext } from './views/dialog.tsx';
import { Fleet } from './views/fleet.tsx';
import { Icon } from './views/icon.tsx';
import { Notices } from './views/outcome.tsx';
import { ErrorMessage } from './views/parts.tsx';
import { Teams } from './views/teams.tsx';
import { Tenant } from './views/tenant.tsx';

function App() {
  const route = useRoute();
  const { data: about, problem } = usePoll('about', () => api.call(serverRoutes.about()), {
    minMs: 5_000,
    maxMs: 300_000,
  });
  const title = route.at === 'tenant' ? route.tenantId : 'Tenants';
  useEffect(() => {
    document.title = `${title} · etcd-nanny`;
  }, [title]);
  // A browser keeps the position when only the fragment of the URL changes.
  useEffect(() => void scrollTo(0, 0), [route.at, title, route.at === 'tenant' && route.tab]);
  return (
    <AboutContext.Provider value={about}>
      <header class="top">
        <a href="#/" class="brand">
          <img src="/icon.svg" alt="" width="24" height="24" />
          etcd-nanny
        </a>
        <span class="where">
          {about && (about.isLocal ? `Local cloud, ${new URL(about.url).host}` : new URL(about.url).host)}
        </span>
        <Connection />
      </header>
      {problem && about === undefined ? (
        <main>
          <ErrorMessage>{problem}</ErrorMessage>
        </main>
      ) : route.at === 'availability' ? (
        <FleetAvailability />
      ) : route.at === 'teams' ? (
        <Teams />
      ) : route.at === 'fleet' ? (
        <Fleet query={route.query} />
      ) : (
        <Tenant
          key={route.tenantId}
          tenantId={route.tenantId}
          tab={route.tab}
          member={route.member}
          query={route.data}
        />
      )}
      <Notices />
    </AboutContext.Provider>
  );
}

function Connection() {
  const lostSince = useLostSince();
  const now = useNow();
  return (
    <span class={`connection ${lostSince === undefined ? '' : 'is-lost'}`} role="status">
      {lostSince === undefined ? (
        <>
          <Icon name="healthy" /> Live
        </>
      ) : (
        <>
          <Icon name="cut" /> No response for {shortTime(Math.max(0, now - lostSince))}. Data may be out of
          date. Reconnecting…
        </>
      )}
    </span>
  );
}

storeTokenFromUrl();
// A URL that is pasted into an open page does not reload it. This listener comes before that of `useRoute`.
addEventListener('hashchange', storeTokenFromUrl);
// Removes the placeholder content of index.html.
document.body.replaceChildren();
render(<App />, document.body);
