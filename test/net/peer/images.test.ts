/** When a transfer of the store counts as failed. Raft sends a follower nothing else until then. */
import { expect, test } from "vitest";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { limits } from "../../../src/base/limits.js";
import type { StoreSnapshot } from "../../../src/core/ports/revision-store.js";
import type { SnapshotMessage } from "../../../src/core/raft/message.js";
import { emptyConfState } from "../../../src/core/raft/types.js";
import { VirtualClock } from "../../../src/embedded/cluster-time.js";
import { HeldBlocks } from "../../../src/gen/peer.js";
import type { CallEvents, GrpcChannel } from "../../../src/http2/client/client.js";
import { RpcStatus, StatusCode } from "../../../src/http2/rpc.js";
import { PeerMetrics } from "../../../src/net/peer/peer-metrics.js";
import { streamSnapshot } from "../../../src/net/peer/snapshots.js";

const metadata = { index: 9, term: 2, confState: emptyConfState };
const message: SnapshotMessage = {
  ...{ type: "MsgSnap", from: 1n, to: 2n, term: 2 },
  snapshot: { data: new Uint8Array(0), metadata },
};
const chunks = 5;
const settle = () => new Promise<void>((resolve) => setImmediate(resolve));

/** Sends `chunks` chunks, one each `chunkMs`, to a peer that keeps up, and answers `answerMs` after the last one. */
async function transfer({ chunkMs, answerMs }: { readonly chunkMs: number; readonly answerMs: number }) {
  const clock = new VirtualClock();
  let call: CallEvents | undefined;
  const end = (status: RpcStatus): void => {
    call?.onEnd(status);
    call = undefined;
  };
  const channel = {
    openStream: (_path: string, _metadata: unknown, events: CallEvents) => {
      call = events;
      return {
        write: () => true,
        end: () => clock.after(answerMs, () => end(new RpcStatus(StatusCode.Ok, ""))),
        cancel: () => end(new RpcStatus(StatusCode.Canceled, "nothing moves")),
      };
    },
  } as unknown as GrpcChannel;
  const snapshot = {
    async *chunks() {
      for (let at = 0; at < chunks; at++) {
        await new Promise<void>((resolve) => clock.after(chunkMs, resolve));
        yield new Uint8Array(10);
      }
    },
  } as unknown as StoreSnapshot;
  const sent = new PeerMetrics(1n, new MetricRegistry()).counter("etcd_network_peer_sent_bytes_total", 2n);
  const outcome = streamSnapshot(message, snapshot, { channel, metadata: {}, clock, sent }).then(
    () => "arrived",
    (error: Error) => error.message,
  );
  call?.onMessage(HeldBlocks.encode({ list: new Uint8Array(0) }).finish());
  await settle();
  for (let at = 0; at <= chunks; at++) await clock.advance(Math.max(chunkMs, answerMs), settle);
  return outcome;
}

const almostMs = limits.peerSnapshotSilentMsMax - 1;

test("a slow transfer goes on for as long as something moves, however fast the peer reads", async () => {
  expect(await transfer({ chunkMs: almostMs, answerMs: almostMs })).toBe("arrived");
});

test("a transfer that does not move fails, in the middle or before the answer", async () => {
  expect(await transfer({ chunkMs: almostMs + 2, answerMs: 0 })).toBe("nothing moves");
  expect(await transfer({ chunkMs: 1, answerMs: almostMs + 2 })).toBe("nothing moves");
});
