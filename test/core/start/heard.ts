/** What a starting process hears at the peer URLs. Each process is at the URL with its name, which is also its data id. */
import type { MemberRecord } from "../../../src/core/membership/member-record.js";
import type { ClusterDirectory, MemberOrigin } from "../../../src/core/ports/peer-rpcs.js";
import { emptyState, type PeerReport, type WaitingProcess } from "../../../src/core/start/waiting.js";

export function processOf(name: string, change: Partial<WaitingProcess> = {}): WaitingProcess {
  const flags = { token: "token", initialCluster: "a,b,c" };
  return {
    name,
    ...flags,
    dataId: name,
    hasData: false,
    isDamaged: false,
    isForcing: false,
    state: emptyState,
    agreement: undefined,
    ...change,
  };
}

const at = (name: string) => ({ name, at: { url: `http://${name}` } });
export const waiting = (name: string, change?: Partial<WaitingProcess>): PeerReport => ({
  kind: "waiting",
  ...at(name),
  process: processOf(name, change),
});
export const silent = (name: string): PeerReport => ({ kind: "silent", ...at(name), error: "timeout" });
export const byService = (heard: PeerReport): PeerReport => ({ ...heard, name: undefined });

export const origin = {
  dataIds: { 1: "a", 2: "b" },
  forcedId: "",
  terms: [{ term: 2, first: 4, last: 30, checksum: 0 }],
};
export const record = {
  id: 1n,
  name: "a",
  peerUrls: ["http://a"],
  clientUrls: ["http://a:2379"],
  isLearner: false,
};

export function member(
  name: string,
  change: {
    clusterId?: bigint;
    origin?: Partial<MemberOrigin>;
    a?: Partial<MemberRecord>;
    said?: Partial<ClusterDirectory>;
  } = {},
): PeerReport {
  const directory: Partial<ClusterDirectory> = {
    clusterId: change.clusterId ?? 7n,
    members: [{ ...record, ...change.a }],
    origin: {
      ...origin,
      dataId: name,
      processId: "",
      sinceMs: 0,
      isRestored: false,
      survivors: [],
      ...change.origin,
    },
    ...change.said,
  };
  return { kind: "member", ...at(name), directory: directory as ClusterDirectory };
}
