/**
 * Streams the store of this member as etcd's database file, and the file's SHA-256 after it.
 *
 * A client of quorate gives its file a name. If the transfer breaks off, the member keeps its view of the store for a while, and the next
 * call with this name gets the rest of the same file. A compaction frees no space of an open view, so only
 * the newest file is kept, and none while the disk is nearly full.
 */

import { createHash } from "node:crypto";
import { InOrder } from "../../../base/async/in-order.js";
import { utf8Bytes } from "../../../base/bytes.js";
import { storageVersion } from "../../../base/etcd/version.js";
import { limits } from "../../../base/limits.js";
import { ProtoWriter, wireBytes } from "../../../base/protobuf/protowire.js";
import { setTimeout } from "../../../base/timers.js";
import type { StoreView } from "../../../core/ports/revision-store.js";
import { SnapshotRequest, SnapshotResponse } from "../../../gen/etcdserver.js";
import { generatedCodec } from "../../../http2/grpc/generated-codec.js";
import type { ResponseSink } from "../../../http2/rpc.js";
import { cancelledStatus } from "../../../http2/served-call.js";
import type { Member } from "../../../member/contract.js";
import { MemoryUse, passingBytesMaxOf, Tally } from "../../../memory/budget.js";
import { Pressure } from "../../../memory/gauge.js";
import { openSnapshot, type Snapshot } from "../../../storage/etcd/snapshot.js";
import { turnOf } from "../long-work.js";
import type { ServerStreamService } from "../service.js";
import { SnapshotRoom } from "./snapshot-room.js";

/** A client continues within seconds, or a person sees the failure and runs the command again. */
const keptMsMax = 600_000;

interface Chunk {
  readonly blob: Uint8Array;
  /** Bytes of the file after this chunk. */
  readonly leftBytes: number;
  /** Bytes of the file up to the end of this chunk; 0 if the client gave no name. */
  readonly receivedBytes: number;
}

/** Memory of one call: a slice of the store, the one that is read ahead, and the pages made of them. */
const sendingBytes = 4 * limits.blockReadBytesMax;

export function snapshotMethod(member: Member): ServerStreamService<SnapshotRequest, Chunk> {
  const files = new OpenFiles(member);
  const room = new SnapshotRoom(() => passingBytesMaxOf(member.memory.limits));
  // The pass that finds the layout does not notice that its client has gone, and holds the names of all users and roles.
  const starts = new InOrder();
  let sending = 0;
  return {
    kind: "serverStream",
    path: "/etcdserverpb.Maintenance/Snapshot",
    json: ["maintenance/snapshot"],
    needs: { voter: false, caller: "admin", permissions: "stored" },
    // It changes nothing, but the client gets everything, also the hashes of the passwords.
    effect: "read",
    recheck: "request",
    logged: "each",
    decode: decodeRequest,
    encode: encodeResponse,
    handle: async (request, caller, call, sink, renew) => {
      const { name, receivedBytes } = request;
      await turnOf(call, sendingBytes);
      const { file, from, giveBack } = await starts.run(async () => {
        await room.wait(call);
        if (call.cancelled) throw cancelledStatus();
        const known = receivedBytes === 0n ? undefined : files.known(name);
        const file = known ?? (await files.open(name));
        // While memory is free, more may run: a few that nobody reads must not delay a backup.
        const slicesBytes = call.account.pressure === Pressure.None ? sendingBytes / 4 : sendingBytes;
        const giveBack = room.take(slicesBytes + file.snapshot.sortedBytes);
        return { file, from: known === undefined ? 0 : Number(receivedBytes), giveBack };
      });
      const sorted = new Tally(call.account, MemoryUse.Reads);
      // While memory is short, the connections of all but the first may be closed.
      if (++sending > 1) sorted.set(file.snapshot.sortedBytes);
      try {
        // The file may be newer than the permissions that admitted the call.
        renew(request, caller, call);
        await send(file, from, sink);
      } finally {
        sending--;
        giveBack();
        sorted.set(0);
        await files.leave(file, { isBroken: call.cancelled });
      }
    },
  };
}

const codec = generatedCodec(SnapshotRequest, SnapshotResponse);

/** A name may have a megabyte, and each call that waits would hold it. Its hash names the file as well. */
function decodeRequest(bytes: Uint8Array): SnapshotRequest {
  const { name, receivedBytes } = codec.decode(bytes);
  return { name: name && createHash("sha256").update(name).digest("base64"), receivedBytes };
}

interface OpenFile {
  /** "" if the client cannot continue. */
  readonly name: string;
  readonly snapshot: Snapshot;
  readonly view: StoreView;
  /** The calls that send it. A member may notice later than the client that a connection is broken. */
  calls: number;
}

class OpenFiles {
  private newest: OpenFile | undefined;
  private forgetting: NodeJS.Timeout | undefined;
  private unwatchDisk: (() => void) | undefined;

  constructor(private readonly member: Member) {}

  /** A file that was begun. Undefined: there is none of this name. */
  known(name: string): OpenFile | undefined {
    if (this.newest?.name !== name) return undefined;
    clearTimeout(this.forgetting);
    this.newest.calls++;
    return this.newest;
  }

  async open(name: string): Promise<OpenFile> {
    const view = await this.member.upkeep.openStore();
    try {
      const file = { name, view, snapshot: await openSnapshot(view), calls: 1 };
      if (name !== "") await this.keep(file);
      return file;
    } catch (error) {
      await view.close();
      throw error;
    }
  }

  /** Call it at the end of each call that sends the file. */
  async leave(file: OpenFile, { isBroken }: { readonly isBroken: boolean }): Promise<void> {
    file.calls--;
    if (file !== this.newest) return closeUnused(file);
    if (!isBroken) return this.keep(undefined);
    clearTimeout(this.forgetting);
    this.forgetting = setTimeout(() => this.forget(), keptMsMax).unref();
  }

  /** Calls that send the file continue. */
  private forget(): void {
    this.keep(undefined).catch(() => {});
  }

  private async keep(file: OpenFile | undefined): Promise<void> {
    const before = this.newest;
    this.newest = file;
    this.unwatchDisk?.();
    this.unwatchDisk = file && this.member.upkeep.onDiskShortage(() => this.forget());
    clearTimeout(this.forgetting);
    if (before !== undefined) await closeUnused(before);
  }
}

async function closeUnused({ calls, view }: OpenFile): Promise<void> {
  if (calls === 0) await view.close();
}

/** Makes the whole file again, because its hash needs all of it, and sends what comes after the first `from` bytes. */
async function send(
  { name, view, snapshot }: OpenFile,
  from: number,
  sink: ResponseSink<Chunk>,
): Promise<void> {
  let end = 0;
  for await (const chunk of snapshot.chunks()) {
    end += chunk.length;
    if (end <= from) {
      // Ends a call that the client has given up.
      await sink.drained();
      continue;
    }
    const blob = chunk.subarray(Math.max(0, chunk.length - (end - from)));
    view.memory.pool.lend(chunk, blob);
    // The hash does not count.
    const leftBytes = Math.max(0, snapshot.sizeBytes - end);
    if (!sink.write({ blob, leftBytes, receivedBytes: name === "" ? 0 : end })) await sink.drained();
  }
}

const field = { remainingBytes: 2, blob: 3, version: 4, receivedBytes: 1_001 } as const;
const versionBytes = utf8Bytes(storageVersion);

/** A SnapshotResponse without a copy of the blob. The fields are in the order of their numbers, which is that of the JSON too. */
function encodeResponse({ leftBytes, blob, receivedBytes }: Chunk): readonly Uint8Array[] {
  const head = new ProtoWriter(32)
    .int64Field(field.remainingBytes, leftBytes)
    .varint(field.blob * 8 + wireBytes)
    .varint(blob.length);
  const tail = new ProtoWriter(32)
    .bytesField(field.version, versionBytes)
    .int64Field(field.receivedBytes, receivedBytes);
  return [head.finish(), blob, tail.finish()];
}
