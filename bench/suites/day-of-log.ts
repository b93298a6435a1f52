/** The time to restore a day of log, in 21,600 encrypted objects, from a bucket that takes 30 ms for each request. */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { Archive } from "../../src/extensions/backups/storage/archive.js";
import { backupName } from "../../src/extensions/backups/storage/backup-files.js";
import type { ObjectStore } from "../../src/extensions/backups/storage/object-store.js";
import { objectWriter } from "../../src/extensions/backups/storage/object-writer.js";
import { openArchive } from "../../src/extensions/backups/storage/open-archive.js";
import { encodeBatch } from "../../src/extensions/backups/storage/segment-format.js";
import { PutRequest } from "../../src/gen/etcdserver.js";
import { sha256Bytes } from "../../src/storage/etcd/etcd-file.js";
import { openSnapshot } from "../../src/storage/etcd/snapshot.js";
import { makeAgeKey } from "../../test/support/certificates/age-keys.js";
import { ArchivedMember } from "../../test/support/fakes/archived-member.js";
import { MemoryBucket } from "../../test/support/network/memory-bucket.js";
import { runToEnd } from "../../test/support/processes/child-process.js";
import { repositoryRoot } from "../../test/support/processes/server-binary.js";

const requestMs = 30;

export async function measureDayOfLog(scratch: string, isQuick: boolean): Promise<string> {
  const objects = isQuick ? 900 : 21_600;
  const { identityFile, recipientsFile } = await makeAgeKey(scratch, "day");
  using bucket = await MemoryBucket.start();
  const { store, codec } = await openArchive(scratch, { recipientsFile });
  const put: ObjectStore["put"] = async (name, content) =>
    void bucket.objects.set(name, await buffer(content));
  await saveBackup(new Archive({ ...store, put }, codec, undefined), objects);
  bucket.handler = (_, forward) => delay(requestMs).then(forward);
  const restore = [join(repositoryRoot, "bin/etcdutl"), "snapshot", "restore", bucket.url];
  const flags = [`--backup-identity-file=${identityFile}`, `--data-dir=${join(scratch, "restored-day")}`];
  const env = { ...bucket.env, TIMEFORMAT: "%0R s; CPU time: %0U s user, %0S s system" };
  const { code, stderr } = await runToEnd("bash", ["-c", 'time "$@"', "-", ...restore, ...flags], { env });
  if (code !== 0) throw new Error(stderr);
  return `restore of ${objects} objects at ${requestMs} ms a request: ${stderr.trim().split("\n").at(-1)}`;
}

/** A snapshot, and then one put in each object. */
async function saveBackup(archive: Archive, objects: number): Promise<void> {
  const writer = objectWriter(archive, { monotonicMs: () => performance.now() });
  const member = await ArchivedMember.start(archive.location);
  member.requestMs = writer.pace.writeMs;
  member.nowMs = Date.now() - (objects + 1) * member.requestMs;
  const put = () => {
    const request = newMessage(PutRequest, { key: randomBytes(16), value: randomBytes(256) });
    member.apply("Put", PutRequest.encode(request).finish());
    return member.idOf(member.applied)!;
  };
  const head = { previous: put(), clusterId: member.clusterId, ...member.label };
  const backup = backupName("m1", member.nowMs, member.id);
  const log = await writer.openLog(backup, head, member.memberId);
  const view = await member.openStore();
  const { sizeBytes, revision, chunks } = await openSnapshot(view);
  await writer.saveSnapshot(backup, chunks(), {
    applied: view.applied,
    revision,
    sizeBytes: sizeBytes + sha256Bytes,
  });
  await view.close();
  for (let count = 0; count < objects; count++) {
    const last = put();
    const end = { revision: member.revision, timeMs: member.nowMs };
    const batch = encodeBatch({ ...end, entries: member.appliedEntries(last.index - 1, last.index)! });
    await log.write({ ...end, last, batches: [batch], sizeBytes: batch.length }, { isBehind: false });
  }
}
