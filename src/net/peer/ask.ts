/** The RPCs of `ports/peer-rpcs.ts` as calls of the gRPC service. */

import { limits } from "../../base/limits.js";
import type { AnswerOf, PeerRpc, RequestOf } from "../../core/ports/peer-rpcs.js";
import { PeersDefinition } from "../../gen/peer.js";
import type { CallMetadata, GrpcChannel } from "../../http2/client/client.js";
import { pathOf } from "../../http2/grpc/generated-codec.js";
import type { UnaryMethod } from "../../http2/rpc.js";
import type { ConnectPeer } from "./lane.js";
import { rpcError } from "./refusal-status.js";
import { type RpcCodec, rpcCodecs } from "./rpc-codecs.js";

export interface AskOptions {
  readonly timeoutMs: number;
  /** Empty for a process that does not know its cluster yet. */
  readonly metadata: CallMetadata;
}

/** Rejects with RpcStatus. Errors: NotCapable if the release of the called member does not know the RPC. */
export async function askThrough<Name extends PeerRpc>(
  channel: Pick<GrpcChannel, "unary">,
  rpc: Name,
  request: RequestOf<Name>,
  asking: AskOptions,
): Promise<AnswerOf<Name>> {
  const codec: RpcCodec<RequestOf<Name>, AnswerOf<Name>> = rpcCodecs[rpc];
  try {
    const path = pathOf(PeersDefinition, rpc);
    return codec.decodeAnswer(await channel.unary(path, codec.encodeRequest(request), asking));
  } catch (error) {
    throw rpcError(error);
  }
}

/** Asks the member at the first of `urls` that can be reached, on a connection for this RPC alone. Rejects also with the errors of `connect`. */
export async function askAt<Name extends PeerRpc>(
  urls: readonly string[],
  rpc: Name,
  request: RequestOf<Name>,
  { connect, ...asking }: AskOptions & { readonly connect: ConnectPeer },
): Promise<AnswerOf<Name>> {
  const startedMs = performance.now();
  const channel = await connectToAny(urls, (url) => connect(url, asking.timeoutMs / urls.length));
  try {
    const leftMs = Math.max(1, asking.timeoutMs - (performance.now() - startedMs));
    return await askThrough(channel, rpc, request, { ...asking, timeoutMs: leftMs });
  } finally {
    channel.close();
  }
}

/** Connects to the first of `urls` that can be reached. */
export async function connectToAny<Channel>(
  urls: readonly string[],
  connect: (url: string) => Promise<Channel>,
): Promise<Channel> {
  let failure: unknown = new Error("no URL of the peer is known");
  for (const url of urls) {
    try {
      return await connect(url);
    } catch (error) {
      failure = error;
    }
  }
  throw failure;
}

/** The serving end of an RPC between members. `handle` decodes the request, and encodes the answer. */
export function peerRpcMethod(
  path: string,
  handle: UnaryMethod<Uint8Array, Uint8Array>["handle"],
): UnaryMethod<Uint8Array, Uint8Array> {
  const same = (bytes: Uint8Array): Uint8Array => bytes;
  return { kind: "unary", path, decode: same, encode: same, requestBytesMax: limits.peerRpcBytesMax, handle };
}
