/**
 * The members as the store of etcd's old API v2, which goes along with a snapshot. Etcd 3.5 takes its members from there, 3.6
 * keeps writing to it, and 3.7 ignores it.
 */
import type { MemberId } from "../../base/brand.js";
import type { MemberRecord } from "../../core/membership/member-record.js";

export interface ClusterRecords {
  readonly members: readonly MemberRecord[];
  readonly removed: readonly MemberId[];
  readonly clusterVersion: string;
}

interface Node {
  readonly Path: string;
  readonly CreatedIndex: number;
  readonly ModifiedIndex: number;
  readonly ExpireTime: string;
  readonly Value: string;
  readonly Children: Readonly<Record<string, Node>> | null;
}

/** Changes that etcd remembers. It stops at the next change if the list has not this length. */
const historyLength = 1_000;

export function encodeV2Store({ members, removed, clusterVersion }: ClusterRecords): string {
  const cluster = folder("/0", {
    members: folder(
      "/0/members",
      byId(members, ({ id }) => id, memberNode),
    ),
    removed_members: folder(
      "/0/removed_members",
      byId(removed, (id) => id, removedNode),
    ),
    version: leaf("/0/version", clusterVersion),
  });
  const queue = {
    Events: Array.from({ length: historyLength }, () => null),
    Size: 0,
    Front: 0,
    Back: 0,
    Capacity: historyLength,
  };
  return JSON.stringify({
    Root: folder("/", { 0: cluster, 1: folder("/1", {}) }),
    WatcherHub: { EventHistory: { Queue: queue, StartIndex: 0, LastIndex: 0 } },
    CurrentIndex: 0,
    Stats: {},
    CurrentVersion: 2,
  });
}

function memberNode({ id, peerUrls, isLearner, name, clientUrls }: MemberRecord): Node {
  const path = `/0/members/${id.toString(16)}`;
  const raftAttributes = { peerURLs: peerUrls, ...(isLearner ? { isLearner } : {}) };
  return folder(path, {
    raftAttributes: leaf(`${path}/raftAttributes`, JSON.stringify(raftAttributes)),
    attributes: leaf(`${path}/attributes`, JSON.stringify({ name, clientURLs: clientUrls })),
  });
}

function removedNode(id: MemberId): Node {
  return leaf(`/0/removed_members/${id.toString(16)}`, "");
}

function byId<Item>(
  items: readonly Item[],
  idOf: (item: Item) => MemberId,
  nodeOf: (item: Item) => Node,
): Record<string, Node> {
  return Object.fromEntries(items.map((item) => [idOf(item).toString(16), nodeOf(item)]));
}

function folder(path: string, children: Readonly<Record<string, Node>>): Node {
  return { ...leaf(path, ""), Children: children };
}

function leaf(path: string, value: string): Node {
  const neverExpires = "0001-01-01T00:00:00Z";
  const index = { CreatedIndex: 0, ModifiedIndex: 0 };
  return { Path: path, ...index, ExpireTime: neverExpires, Value: value, Children: null };
}
