/** What the members say of themselves and of each other. */
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import {
  alarmsIn,
  byName,
  type ClusterView,
  joiningOf,
  type MemberStatus,
} from "../../../src/diagnosis/cluster-view.js";
import { Trouble } from "../../../src/gen/trouble.js";
import { releaseOf } from "../members/release.js";
import { busiestCallers, workOf } from "../overview/pace.js";
import { type CallOptions, call, GatewayError } from "./gateway.js";
import { meetMembers, withAnswerTimeout } from "./other-members.js";

interface JsonStatus {
  readonly header: { readonly cluster_id: string; readonly member_id: string; readonly revision: string };
  readonly version: string;
  readonly leader?: string;
  readonly raftTerm?: string;
  readonly raftIndex?: string;
  readonly raftAppliedIndex?: string;
  readonly dbSize?: string;
  readonly dbSizeInUse?: string;
  readonly dbSizeQuota?: string;
  readonly errors?: readonly string[];
  readonly troubles?: readonly { readonly advice?: string }[];
  readonly membership?: MemberStatus["membership"];
}

interface JsonMembers {
  readonly members: readonly {
    readonly ID: string;
    readonly name?: string;
    readonly peerURLs?: readonly string[];
    readonly clientURLs?: readonly string[];
    readonly isLearner?: boolean;
  }[];
}

/** The number of unanswered status requests in a row, by member id. */
const failures = new Map<string, number>();

/** Errors: GatewayError if the member that served the page does not answer. */
export async function loadCluster(signal: AbortSignal): Promise<ClusterView> {
  const [own, list] = await Promise.all([
    call<JsonStatus>("maintenance/status", {}, { signal }),
    // A learner refuses the first call.
    call<JsonMembers>("cluster/member/list", { linearizable: false }, { signal }).catch(() =>
      call<JsonMembers>("member/load", {}, { signal }),
    ),
  ]);
  meetMembers(list.members.flatMap(({ clientURLs = [] }) => clientURLs));
  const members = await Promise.all(
    list.members.map(
      async ({ ID: id, name = "", clientURLs: urls = [], peerURLs: peerUrls = [], isLearner = false }) => {
        const isOwn = id === own.header.member_id;
        const answer = isOwn ? own : await statusOf(urls, signal);
        const isStranger = answer !== undefined && answer.header.cluster_id !== own.header.cluster_id;
        const status = isStranger ? undefined : answer;
        const endpoint = isOwn ? "" : urls[0]!;
        const [release, work] = status
          ? await Promise.all([
              releaseOf(endpoint),
              workOf(id, { endpoint, signal: isOwn ? signal : withAnswerTimeout(signal) }),
            ])
          : [];
        const view = status && viewOf(status, id, release);
        if (answer === undefined) failures.set(id, (failures.get(id) ?? 0) + 1);
        else failures.delete(id);
        // The browser can be slow, too.
        const isAwaited = urls.length > 0 && failures.get(id) === 1;
        return { id, name, urls, peerUrls, isLearner, status: view, isAwaited, isStranger, ...work, work };
      },
    ),
  );
  const reports = members.map(({ work }) => work?.learners);
  return {
    callers: busiestCallers(members.map(({ work }) => work)),
    members: members.map((member) => ({ ...member, joining: joiningOf(member, reports) })).toSorted(byName),
    alarms: alarmsIn(members),
    revision: own.header.revision,
    newestIndex: Math.max(...members.map(({ status }) => status?.raftIndex ?? 0)),
  };
}

async function statusOf(urls: readonly string[], signal: AbortSignal): Promise<JsonStatus | undefined> {
  for (const endpoint of urls) {
    const options: CallOptions = { endpoint, signal: withAnswerTimeout(signal) };
    try {
      return await call<JsonStatus>("maintenance/status", {}, options);
    } catch (error) {
      if (!(error instanceof GatewayError) && signal.aborted) throw error;
    }
  }
  return undefined;
}

function viewOf(status: JsonStatus, id: string, release: string | undefined): MemberStatus {
  return {
    version: release ?? status.version,
    isLeader: status.leader === id,
    hasLeader: status.leader !== undefined,
    term: Number(status.raftTerm ?? 0),
    raftIndex: Number(status.raftIndex ?? 0),
    appliedIndex: Number(status.raftAppliedIndex ?? 0),
    storeBytes: Number(status.dbSize ?? 0),
    usedBytes: Number(status.dbSizeInUse ?? 0),
    quotaBytes: Number(status.dbSizeQuota ?? 0),
    errors: status.errors ?? [],
    membership: status.membership,
    troubles:
      status.troubles?.map(({ advice, ...kind }) => newMessage(Trouble, { kind: kindOf(kind), advice })) ??
      [],
  };
}

/** Converts a trouble's kind from JSON, where it is the name of the only field. */
function kindOf(trouble: object): Trouble["kind"] {
  const [$case, value] = Object.entries(trouble)[0] ?? [];
  return $case === undefined ? undefined : ({ $case, value } as Trouble["kind"]);
}
