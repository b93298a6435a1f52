/** The first screen: what is wrong and what to do, the members, and their last hour. */

import { detailsOf, findingsOf } from "../../../src/diagnosis/causes.js";
import { firstRenewalNotes } from "../../../src/diagnosis/certificate-problems.js";
import { type ClusterView, shownName } from "../../../src/diagnosis/cluster-view.js";
import { automaticChanges } from "../../../src/diagnosis/membership.js";
import { loadCluster } from "../api/cluster.js";
import { connection } from "../api/connection.js";
import { useObserved } from "../api/observed.js";
import { usePolled } from "../api/polled.js";
import { Members } from "../members/member-list.js";
import { Page } from "../parts/page.js";
import { Loaded, Notice } from "../parts/states.js";
import { loadHistory } from "./load.js";
import { LoadView } from "./load-view.js";

const pageTitles = { members: "Members", space: "Space" } as const;

const intervalMs = 2_000;
const historyIntervalMs = 10_000;

export function Overview() {
  const cluster = usePolled(loadCluster, intervalMs);
  return (
    <Page title="Overview">
      <Loaded from={cluster}>
        {(value) => <Cluster cluster={value} isOld={cluster.error !== undefined} />}
      </Loaded>
    </Page>
  );
}

function Cluster({ cluster, isOld }: { readonly cluster: ClusterView; readonly isOld: boolean }) {
  const { members } = cluster;
  const answering = members.filter(({ status }) => status !== undefined).map(({ id }) => id);
  const history = usePolled((signal) => loadHistory(members, signal), historyIntervalMs, [answering.join()]);
  const problems = findingsOf(cluster);
  const changes = automaticChanges(members);
  const { silentId } = useObserved(connection);
  const isCurrent = !isOld && silentId === undefined;
  const awaited = members.filter(({ isAwaited }) => isAwaited).map(shownName);
  return (
    <>
      {awaited.length > 0 && <Notice kind="quiet">No answer yet from {awaited.join(", ")}</Notice>}
      {isCurrent && problems.length === 0 && awaited.length === 0 && (
        <Notice kind="good">All members answer. Nothing is wrong.</Notice>
      )}
      {problems.length > 0 && (
        <Notice kind="bad">
          <dl class="problems">
            {problems.map((finding) => (
              <div key={finding.text}>
                <dt>{finding.text}</dt>
                {detailsOf(finding).map((line) => (
                  <dd key={line}>{line}</dd>
                ))}
                {finding.page && (
                  <dd>
                    <a class="button" href={`#${finding.page}`}>
                      {pageTitles[finding.page]}
                    </a>
                  </dd>
                )}
              </div>
            ))}
          </dl>
        </Notice>
      )}
      {firstRenewalNotes(members).map(({ text, advice }) => (
        <Notice key={text} kind="quiet">
          {text}. {advice}
        </Notice>
      ))}
      <Members cluster={cluster} history={history.value} />
      {changes.length > 0 && (
        <Notice kind="quiet">
          <dl class="problems">
            <div>
              <dt>Automatic changes</dt>
              {changes.map((change) => (
                <dd key={change}>{change}</dd>
              ))}
            </div>
          </dl>
        </Notice>
      )}
      {/* The page has one notice of old data. */}
      <LoadView members={members} history={{ ...history, error: isOld ? undefined : history.error }} />
    </>
  );
}
