/** Takes a snapshot from a member of etcd. It comes as one request: a Raft snapshot message, and then the store. */
import type { Counter } from "../../base/etcd/metrics.js";
import { noMember } from "../../core/raft/message.js";
import { respondNothing } from "../../http2/http/respond.js";
import type { HttpRequest } from "../../http2/server/server-contract.js";
import { admitCaller, type Endpoint, noteMemberContact, otherMember } from "./endpoint.js";
import { readCaller } from "./protocol.js";

const caller = "transport/peer";

/**
 * Stores what is in the body. The answer waits until this member works on the store: until then, the leader keeps the log
 * entries that it needs next. An etcd leader keeps them for 30 s more, in which the key index of some gigabytes may not be loaded yet.
 */
export const takeEtcdSnapshot: Endpoint = async (request, response, deps) => {
  const member = readCaller(request.headers);
  await admitCaller(member, "visitor", deps);
  const { from = noMember } = member;
  deps.logger.info(caller, "receiving database snapshot", { "remote-peer-id": from.toString(16) });
  const received = deps.metrics.counter("etcd_network_peer_received_bytes_total", from);
  const taking = deps.snapshots.receiveFromEtcd(counted(request, received));
  const { message, snapshot } = await deps.metrics.snapshot("receive", from, taking);
  if (message.to !== deps.memberId) {
    await snapshot.discard();
    throw otherMember();
  }
  noteMemberContact(member, deps);
  await deps.events.snapshot(message, snapshot);
  respondNothing(response);
};

async function* counted(request: HttpRequest, received: Counter): AsyncGenerator<Uint8Array> {
  for await (const chunk of request as AsyncIterable<Buffer>) {
    received.add(chunk.length);
    yield chunk;
  }
}
