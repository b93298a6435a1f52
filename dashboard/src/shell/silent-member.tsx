import { addressOf } from "../../../src/diagnosis/cluster-view.js";
import { listMembers } from "../api/cluster.js";
import { connection } from "../api/connection.js";
import { useObserved } from "../api/observed.js";
import { neverMs, usePolled } from "../api/polled.js";
import { useSession } from "../api/session.js";
import { settings } from "../api/settings.js";
import { Notice } from "../parts/states.js";

/** Stands above each page, because the tree of keys and a watch get no error from such a member. */
export function LeaderlessMember() {
  if (!useObserved(connection).isLeaderless) return null;
  return (
    <Notice kind="bad">
      <strong>What this page shows may be old.</strong> The member that answers it is not in touch with a
      leader.
    </Notice>
  );
}

/** Names the serving member while it does not answer, and the member through which the page continues. */
export function SilentMember() {
  const { endpoint, silentId, isCutOff } = useObserved(connection);
  const { kind } = useSession();
  const mayList = kind === "open" || kind === "loggedIn";
  // The names must be known before the last member falls silent.
  const { value: members = [] } = usePolled(async (signal) => (mayList ? listMembers(signal) : []), neverMs, [
    mayList,
  ]);
  if (silentId === undefined) return null;
  const silent = members.find(({ ID }) => String(ID) === silentId)?.name || location.host;
  const nameAt = (url: string): string =>
    members.find(({ clientURLs }) => clientURLs.includes(url))?.name || addressOf(url);
  // The others reject this page once its member is removed, and if its address is no client URL. Their own pages work.
  const linked = isCutOff ? settings().otherUrls : [endpoint];
  return (
    <Notice kind="bad">
      <strong>{silent}, which served this page, does not answer.</strong>{" "}
      {isCutOff
        ? "The page reaches no other member, and keeps trying."
        : `The page continues through ${nameAt(endpoint)}.`}
      {linked.length > 0 && " Instead of reloading it, open the dashboard of "}
      {linked.map((url, at) => [
        <a key={url} href={`${url}/dashboard/`}>
          {nameAt(url)}
        </a>,
        at === linked.length - 1 ? "." : " or ",
      ])}
    </Notice>
  );
}
