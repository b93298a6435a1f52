/**
 * The peer port for members that speak etcd's protocol. Paths, checks, status codes and texts are etcd's (rafthttp), because its members
 * decide by them. A member ends its process when a stream is refused with 410, or a message with 403.
 */
import { limits } from "../../base/limits.js";
import { decodeMessage } from "../../core/raft/message-codec.js";
import { respondError, respondNothing } from "../../http2/http/respond.js";
import type { HttpHandler, HttpRequest, HttpResponse } from "../../http2/server/server-contract.js";
import { readId } from "../peer/introduction.js";
import {
  admitCaller,
  type Endpoint,
  type EtcdPeerDeps,
  noteMemberContact,
  otherMember,
  type Route,
} from "./endpoint.js";
import { etcdRoutes } from "./etcd-endpoints.js";
import { readWhole } from "./exchange.js";
import { streamKinds } from "./frames.js";
import { answerHeaders, etcdPaths, HttpRefusal, readCaller, refusalOf } from "./protocol.js";
import { takeEtcdSnapshot } from "./take-snapshot.js";

const caller = "transport/peer";

/** The caller reads Raft messages from the answer, for as long as the connection stands. */
const openStream: Endpoint = async ({ url, headers, socket }, response, deps) => {
  const [wanted, id] = url!.slice(etcdPaths.stream.length).split("/");
  const kind = streamKinds.find((one) => one === wanted);
  const member = { ...readCaller(headers), from: readId(id) };
  const { from, clusterId, urls, program } = member;
  // It has replaced an etcd member, or takes this one for such a member, and calls with gRPC soon.
  if (program === "quorate") {
    response.end();
    return;
  }
  try {
    if (kind === undefined) throw new HttpRefusal(404, "invalid path");
    if (from === undefined) throw new HttpRefusal(404, "invalid from");
    await admitCaller(member, "member", deps);
    deps.refusals.admitted(from);
    // The other members may have been asked about the caller, and it has left meanwhile.
    if (response.destroyed) return;
    const link = deps.links.attachOther({ id: from, urls });
    if (link === undefined) response.end();
    else link.attach({ kind, response });
  } catch (error) {
    const refusal = refusalOf(error);
    if (refusal !== undefined) {
      deps.refusals.refused(from ?? 0n, refusal.message, {
        "remote-addr": `${socket.remoteAddress}:${socket.remotePort}`,
        "remote-peer-id": from?.toString(16),
        "remote-cluster-id": clusterId?.toString(16),
        "local-cluster-id": deps.clusterId.toString(16),
      });
    }
    throw error;
  }
};

const takeMessage: Endpoint = async (request, response, deps) => {
  const member = readCaller(request.headers);
  await admitCaller(member, "visitor", deps);
  if (member.from !== undefined && deps.directory.isRemoved(member.from))
    throw new HttpRefusal(403, "cannot process message from removed member");
  const message = decodeMessage(await readWhole(request, limits.peerFrameBytesMax));
  if (message.to !== deps.memberId) throw otherMember();
  noteMemberContact(member, deps);
  deps.events.message(message);
  respondNothing(response);
};

/** The first that matches counts. */
export const peerRoutes: readonly Route[] = [
  [etcdPaths.raft, "POST", takeMessage],
  [etcdPaths.snapshot, "POST", takeEtcdSnapshot],
  [etcdPaths.stream, "GET", openStream],
  ...etcdRoutes,
];

export function etcdPeerHandler(deps: EtcdPeerDeps): HttpHandler {
  return (request, response) => {
    for (const [name, value] of Object.entries(answerHeaders(deps.clusterId)))
      response.setHeader(name, value);
    const path = (request.url ?? "").split("?", 1)[0]!;
    answer(path, request, response, deps).catch((error: unknown) => {
      const refusal = refusalOf(error);
      if (refusal !== undefined) return respondError(response, refusal.status, refusal.message);
      deps.logger.warn(caller, "failed to answer a member", { path, error: String(error) });
      if (!response.headersSent) respondError(response, 400, String(error));
    });
  };
}

async function answer(
  path: string,
  request: HttpRequest,
  response: HttpResponse,
  deps: EtcdPeerDeps,
): Promise<void> {
  const [, method, endpoint] =
    peerRoutes.find(([known]) => (known.endsWith("/") ? path.startsWith(known) : path === known)) ?? [];
  if (endpoint === undefined) throw new HttpRefusal(404, "404 page not found");
  // Reaching this port is the permission, so it is not enough to ignore a browser's certificate, as `requesterName` does.
  if (request.headers.origin !== undefined) throw new HttpRefusal(400, "the peer port serves no website");
  if (request.method !== method) {
    response.setHeader("Allow", method!);
    throw new HttpRefusal(405, "Method Not Allowed");
  }
  await endpoint(request, response, deps);
}
