/** Sends a snapshot to a member of etcd as one request: a Raft snapshot message, and then the store. */
import { once } from "node:events";
import type { ClientRequest } from "node:http";
import type { Counter } from "../../base/etcd/metrics.js";
import { limits } from "../../base/limits.js";
import type { StoreSnapshot } from "../../core/ports/revision-store.js";
import type { SnapshotMessage } from "../../core/raft/message.js";
import { openEtcdSnapshot } from "../../storage/etcd/send-etcd-snapshot.js";
import type { Introduction } from "../peer/introduction.js";
import { answerTo, type OpenRequest } from "./exchange.js";
import { etcdPaths, introductionHeaders } from "./protocol.js";

interface SnapshotTarget {
  readonly open: OpenRequest;
  readonly url: string;
  readonly introduction: Introduction;
  readonly sent: Counter;
}

/** Resolves when the peer has stored the snapshot. Rejects if it refuses it, and with DamageError. */
export async function sendEtcdSnapshot(
  message: SnapshotMessage,
  snapshot: StoreSnapshot,
  { open, url, introduction, sent }: SnapshotTarget,
): Promise<void> {
  const chunks = (await openEtcdSnapshot(message, snapshot)).chunks();
  const headers = { ...introductionHeaders(introduction), "Content-Type": "application/octet-stream" };
  const use = { silentMsMax: limits.peerSnapshotSilentMsMax, isShared: false };
  const request = open(url, { method: "POST", path: etcdPaths.snapshot, headers }, use);
  const answered = answerTo(request);
  const sending = sendBody(request, chunks, sent);
  // The first failure counts.
  for (const promise of [answered, sending]) promise.catch(() => {});
  try {
    // The peer can refuse the snapshot, or leave, while the next chunk is still being read here.
    await Promise.race([sending, answered]);
    const { statusCode } = await answered;
    if (statusCode !== 204) throw new Error(`the peer answers with status ${statusCode}`);
  } finally {
    request.destroy();
  }
}

async function sendBody(
  request: ClientRequest,
  chunks: AsyncIterable<Uint8Array>,
  sent: Counter,
): Promise<void> {
  for await (const chunk of chunks) {
    if (request.destroyed) return;
    sent.add(chunk.length);
    if (!request.write(chunk)) await once(request, "drain");
  }
  request.end();
}
