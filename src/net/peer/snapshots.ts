/** Snapshots between members: the call `Image` of proto/peer.proto. */
import type { Counter } from "../../base/etcd/metrics.js";
import { limits } from "../../base/limits.js";
import type { Clock } from "../../core/ports/clock.js";
import type { StoreSnapshot } from "../../core/ports/revision-store.js";
import type { ReceivedSnapshot, SnapshotReceiver } from "../../core/ports/snapshot-store.js";
import type { SnapshotMessage } from "../../core/raft/message.js";
import { decodeMessage, encodeParts, type MessageParts } from "../../core/raft/message-codec.js";
import { HeldBlocks, PeersDefinition } from "../../gen/peer.js";
import type { CallMetadata, GrpcChannel } from "../../http2/client/client.js";
import { pathOf } from "../../http2/grpc/generated-codec.js";
import { RpcStatus, StatusCode } from "../../http2/rpc.js";
import { SnapshotError } from "../../storage/etcd/snapshot-error.js";
import { chunkParts, readChunk } from "./reply.js";

export const snapshotPath = pathOf(PeersDefinition, "image");

interface SnapshotSending {
  readonly channel: Pick<GrpcChannel, "openStream">;
  readonly metadata: CallMetadata;
  readonly clock: Pick<Clock, "after">;
  readonly sent: Counter;
}

/**
 * Resolves when the peer works on the store. Rejects if it refuses the snapshot or leaves, if nothing moves for too long, and with
 * DamageError.
 */
export function streamSnapshot(
  message: SnapshotMessage,
  snapshot: StoreSnapshot,
  { channel, metadata, clock, sent }: SnapshotSending,
): Promise<void> {
  return new Promise((resolve, reject) => {
    let resume = (): void => {};
    let isOver = false;
    let cancelSilence = (): void => {};
    const progressed = (): void => {
      cancelSilence();
      cancelSilence = clock.after(limits.peerSnapshotSilentMsMax, () => stream.cancel());
    };
    const sendAll = async (held: Uint8Array): Promise<void> => {
      const write = async (chunk: MessageParts, bytes: number): Promise<void> => {
        sent.add(bytes);
        // A disk that is slower than the network: the peer always keeps up, and never drains.
        if (stream.write(chunk)) return progressed();
        await new Promise<void>((drained) => {
          resume = drained;
        });
      };
      await write(chunkParts.message(encodeParts(message)), 0);
      for await (const chunk of snapshot.chunks(held)) {
        if (isOver) return;
        await write(chunkParts.snapshot(chunk), chunk.length);
      }
      stream.end();
    };
    const stream = channel.openStream(snapshotPath, metadata, {
      // The peer can refuse the snapshot, or leave, while the next chunk is still being read here.
      onMessage: (bytes) => {
        progressed();
        sendAll(HeldBlocks.decode(bytes).list).catch((error: unknown) => {
          reject(error);
          stream.cancel();
        });
      },
      onDrain: () => {
        progressed();
        resume();
      },
      onEnd: (status) => {
        isOver = true;
        cancelSilence();
        resume();
        if (status.code === StatusCode.Ok) resolve();
        else reject(status);
      },
    });
    progressed();
  });
}

/**
 * Stores the snapshot in `chunks`, the messages of the call. Errors: DamageError if it is incomplete or altered, ProtoError, SnapshotError.
 */
export async function takeSnapshot(
  chunks: AsyncIterable<Uint8Array>,
  snapshots: Pick<SnapshotReceiver, "receive">,
  received: Counter,
): Promise<{ readonly message: SnapshotMessage; readonly snapshot: ReceivedSnapshot }> {
  const rest = chunks[Symbol.asyncIterator]();
  const first = await rest.next();
  const encoded = first.done === true ? undefined : readChunk(first.value).message;
  const message = encoded && decodeMessage(encoded);
  if (message?.type !== "MsgSnap")
    throw new RpcStatus(StatusCode.InvalidArgument, "a snapshot must start with its Raft message");
  return { message, snapshot: await matching(message, await snapshots.receive(storeIn(rest, received))) };
}

/** Rejects with SnapshotError if the snapshot is not that of the message, and discards it. */
async function matching(message: SnapshotMessage, snapshot: ReceivedSnapshot): Promise<ReceivedSnapshot> {
  const { index, term } = message.snapshot.metadata;
  if (snapshot.applied.index === index && snapshot.applied.term === term) return snapshot;
  await snapshot.discard();
  throw new SnapshotError("the snapshot and its Raft message disagree");
}

async function* storeIn(chunks: AsyncIterator<Uint8Array>, received: Counter): AsyncGenerator<Uint8Array> {
  for (let next = await chunks.next(); next.done !== true; next = await chunks.next()) {
    const { snapshot } = readChunk(next.value);
    if (snapshot === undefined) continue;
    received.add(snapshot.length);
    yield snapshot;
  }
}
