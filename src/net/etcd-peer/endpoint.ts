/** What the endpoints of the peer port have in common. */
import type { Logger } from "../../base/logger.js";
import type { PeerEvents } from "../../core/ports/peer-transport.js";
import type { EtcdSnapshotReceiver, SnapshotReceiver } from "../../core/ports/snapshot-store.js";
import type { HttpRequest, HttpResponse } from "../../http2/server/server-contract.js";
import { checkPeer, type PeerCheckDeps } from "../peer/peer-check.js";
import type { PeerLinks } from "../peer/peer-links.js";
import type { PeerMetrics } from "../peer/peer-metrics.js";
import type { RefusalLog } from "../peer/refusal-log.js";
import type { EtcdEndpointDeps } from "./etcd-endpoints.js";
import type { EtcdLink } from "./etcd-link.js";
import { type HttpCaller, HttpRefusal, ownProtocolText } from "./protocol.js";

export interface EtcdPeerDeps extends EtcdEndpointDeps, PeerCheckDeps {
  readonly refusals: RefusalLog;
  /** False for the version of an etcd release that this one must not work with. */
  readonly acceptsEtcd: (version: string) => boolean;
  readonly links: Pick<PeerLinks<EtcdLink>, "attachOther" | "otherLink">;
  readonly events: Pick<PeerEvents, "message" | "snapshot">;
  readonly snapshots: SnapshotReceiver & EtcdSnapshotReceiver;
  readonly logger: Logger;
  readonly metrics: PeerMetrics;
}

export type Endpoint = (
  request: HttpRequest,
  response: HttpResponse,
  deps: EtcdPeerDeps,
) => Promise<void> | void;

/** A path that ends with "/" stands for all that begin with it. */
export type Route = readonly [path: string, method: "GET" | "POST", endpoint: Endpoint];

/** Throws HttpRefusal or Refusal if the caller is not such an asker. */
export async function admitCaller(
  caller: HttpCaller,
  asker: "member" | "visitor",
  deps: EtcdPeerDeps,
): Promise<void> {
  const { program, version } = caller;
  if (program !== "etcd") throw new HttpRefusal(412, ownProtocolText);
  if (!deps.acceptsEtcd(version)) throw new HttpRefusal(412, "incompatible version");
  await checkPeer(caller, asker, deps);
}

/**
 * The caller has sent a message without a stream. The sender in the message can be another member, whose read or proposal the caller
 * passes on.
 */
export function noteMemberContact({ from, urls }: HttpCaller, deps: EtcdPeerDeps): void {
  if (from === undefined) return;
  // A visitor gets a link with its first stream only, because that link ends with its last one.
  if (deps.directory.isMember(from)) deps.links.attachOther({ id: from, urls });
  deps.links.otherLink(from)?.hear();
}

export function otherMember(): HttpRefusal {
  return new HttpRefusal(412, "cannot process message to mismatch member");
}
