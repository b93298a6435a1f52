import { addressOf } from "../../../src/diagnosis/cluster-view.js";
import { listMembers } from "../api/cluster.js";
import { connection } from "../api/connection.js";
import { useObserved } from "../api/observed.js";
import { neverMs, usePolled } from "../api/polled.js";
import { useSession } from "../api/session.js";
import { Notice } from "../parts/states.js";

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
  const other = members.find(({ clientURLs }) => clientURLs.includes(endpoint))?.name || addressOf(endpoint);
  return (
    <Notice kind="bad">
      <strong>{silent}, which served this page, does not answer.</strong>{" "}
      {isCutOff ? (
        "This browser reaches no other member, and keeps trying."
      ) : (
        <>
          The page continues through {other}. Instead of reloading it,{" "}
          <a href={`${endpoint}/dashboard/`}>open the dashboard of {other}</a>.
        </>
      )}
    </Notice>
  );
}
