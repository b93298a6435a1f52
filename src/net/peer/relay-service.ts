/**
 * The relay's side of the call `Relay` (proto/peer.proto): passes a call of one member on to another one, with the caller's own
 * introduction. So the two ends admit or refuse each other as on a direct link. The relay reads no message, and holds none back: when
 * one end does not keep up, it stops reading from the other.
 */
import type { OpenCalls } from "../../base/async/open-calls.js";
import type { MemberId } from "../../base/brand.js";
import type { PeerRpc } from "../../core/ports/peer-rpcs.js";
import { PeersDefinition, Reply } from "../../gen/peer.js";
import type { GrpcClientStream } from "../../http2/client/client.js";
import { LostStatus } from "../../http2/client/client-call.js";
import { pathOf } from "../../http2/grpc/generated-codec.js";
import { newMemory } from "../../http2/grpc/grpc-framing.js";
import {
  type BidiMethod,
  type CallContext,
  type RequestStream,
  type ResponseSink,
  RpcStatus,
  StatusCode,
} from "../../http2/rpc.js";
import { echoPath, type PeerChannel, raftPath } from "./lane.js";
import { type LaneName, passedMetadata, readCaller, readLane, readRelayedPath } from "./metadata.js";
import { checkListedPeer, type PeerCheckDeps } from "./peer-check.js";
import { rpcCodecs } from "./rpc-codecs.js";
import { snapshotPath } from "./snapshots.js";

export const relayPath = pathOf(PeersDefinition, "relay");

/** Calls of one member at a time: for each of six peers, two streams, two probes and a dozen RPCs. */
const callsMax = 96;

/**
 * The paths that may be relayed. `Relay` is not among them, so there is one hop. Nor are calls of clients, which rely on the certificate of
 * their connection.
 */
const relayedPaths: ReadonlySet<string> = new Set([
  ...[raftPath, snapshotPath, echoPath],
  ...(Object.keys(rpcCodecs) as PeerRpc[]).map((rpc) => pathOf(PeersDefinition, rpc)),
]);

const relayStops = Reply.encode({ content: { $case: "relayStops", value: true } }).finish();

export interface RelayChannels {
  /** This member's own connection to `peer`, if both take part in relaying. */
  relayChannel(peer: MemberId, lane: LaneName): PeerChannel | undefined;
}

export interface RelayLinks extends RelayChannels {
  /**
   * The relayed streams of Raft messages. Nobody repeats a proposal that is lost with its relay. So a member that stops asks the senders to
   * end their streams, and passes on all that they have sent until then.
   */
  readonly relayedStreams: OpenCalls;
  /** This member begins to relay messages. Call the result when that has ended. */
  noteRelaying(from: MemberId, to: MemberId): () => void;
}

type RelayDeps = PeerCheckDeps & { readonly links: RelayLinks };

export function relayMethod(deps: RelayDeps): BidiMethod<Uint8Array, readonly Uint8Array[]> {
  const callCounts = new Map<MemberId, number>();
  return {
    kind: "bidi",
    path: relayPath,
    decode: (bytes) => bytes,
    encode: (parts) => parts,
    memory: newMemory,
    handle: async (requests, call, sink) => {
      const caller = readCaller(call);
      const from = checkListedPeer(caller, deps);
      const count = callCounts.get(from) ?? 0;
      if (count >= callsMax) throw unavailable("too many relayed calls");
      callCounts.set(from, count + 1);
      const { to = 0n } = caller;
      const ended = readRelayedPath(call) === raftPath ? deps.links.noteRelaying(from, to) : undefined;
      try {
        await pass({ from, to, requests, call, sink }, deps);
      } finally {
        ended?.();
        callCounts.set(from, callCounts.get(from)! - 1);
      }
    },
  };
}

interface RelayedCall {
  readonly from: MemberId;
  readonly to: MemberId;
  readonly requests: RequestStream<Uint8Array>;
  readonly call: CallContext;
  readonly sink: ResponseSink<readonly Uint8Array[]>;
}

function pass({ from, to, requests, call, sink }: RelayedCall, deps: RelayDeps): Promise<void> {
  const { directory, links, memberId } = deps;
  const path = readRelayedPath(call);
  if (!relayedPaths.has(path)) throw new RpcStatus(StatusCode.InvalidArgument, "this call is not relayed");
  // An answered probe would make the caller take this relay again.
  if (links.relayedStreams.isDraining && (path === raftPath || path === echoPath))
    throw unavailable("the relay stops");
  const areMembers = (): boolean => directory.isMember(from) && directory.isMember(to);
  const channel = areMembers() ? links.relayChannel(to, readLane(call)) : undefined;
  if (channel === undefined) throw unavailable(`the relay has no link to member ${to.toString(16)}`);
  let isAccepted = false;
  const passing = new Promise<void>((resolve, reject) => {
    let resume = (): void => {};
    const onMessage = (bytes: Uint8Array): void => {
      isAccepted = true;
      if (sink.write([bytes])) return;
      stream.pause();
      sink.drained().then(
        () => stream.resume(),
        () => {}, // The call is over.
      );
    };
    const onEnd = (status: RpcStatus): void => {
      if (status.code === StatusCode.Ok) resolve();
      else reject(status instanceof LostStatus ? unavailable(status.message) : status);
    };
    const events = { onMessage, onEnd, onDrain: () => resume() };
    const stream: GrpcClientStream = channel.openStream(
      path,
      passedMetadata(call, memberId),
      events,
      call.timeoutMs,
    );
    call.onCancel(() => stream.cancel());
    const take = (bytes: Uint8Array): Promise<void> | undefined => {
      if (!areMembers()) stream.cancel();
      else if (!stream.write([bytes]))
        return new Promise((drained) => {
          resume = drained;
        });
      return undefined;
    };
    requests.takeEach({ take }).then(
      () => stream.end(),
      () => stream.cancel(),
    );
  });
  if (path !== raftPath) return passing;
  return links.relayedStreams.track(passing, () => {
    // Before the first reply, the sender has sent nothing.
    if (isAccepted) sink.write([relayStops]);
    else call.abort(unavailable("the relay stops"));
  });
}

function unavailable(text: string): RpcStatus {
  return new RpcStatus(StatusCode.Unavailable, text);
}
