/**
 * A snapshot of a member is restored into a single new member somewhere else. That one must have all keys that the cluster had
 * at the revision of the snapshot.
 */

import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "../../../src/client/index.js";
import { snapshotStatus } from "../../../src/storage/etcd/snapshot-status.js";
import { deferred } from "../../../test/support/cleanup.js";
import { runToEnd } from "../../../test/support/processes/child-process.js";
import { type MemberPlan, restoreFlagsOf, startMember } from "../../../test/support/processes/cluster.js";
import { repositoryRoot } from "../../../test/support/processes/server-binary.js";
import { differenceOf, keysAt } from "../../checkers/key-lines.js";
import { callMs, unlessRefused } from "./calls.js";
import { anyMember, type FaultKind, type Field, type OfMember } from "./kind.js";

const retryMs = 200;
/** Long enough for the end of the other faults. */
const saveMs = 60_000;
const restoreMs = 60_000;

export const restore: FaultKind<OfMember> = {
  name: "restore",
  withEtcd: true,
  isRare: true,
  draw: anyMember,
  async begin({ member }, field) {
    const startedMs = performance.now();
    const client = `snapshot of m${member + 1}`;
    let saved: Awaited<ReturnType<typeof save>> | undefined;
    // The member may be down now, or the revision may be compacted before the cluster was read.
    while (saved === undefined) {
      if (performance.now() > startedMs + saveMs) return undefined;
      saved = await unlessRefused(() => save(member, field));
      if (saved === undefined) await delay(retryMs);
    }
    const { bytes, expected, revision } = saved;
    // Not earlier: another run on this machine could take its ports meanwhile.
    const plan = await field.environment.planGuest();
    const file = `${plan.dataDir}.db`;
    await writeFile(file, bytes);
    const found = await restoredKeys(file, plan, revision, field);
    const operation = { client, startedMs, endedMs: performance.now(), revision, keys: found.length };
    field.restores.operations.push(operation);
    const wrong = differenceOf(expected, found);
    if (wrong !== undefined)
      field.restores.breaches.push({
        what: `the keys at revision ${revision} have ${wrong}`,
        operations: [operation],
      });
    return undefined;
  },
};

interface Saved {
  readonly bytes: Uint8Array;
  readonly revision: number;
  /** The keys of the cluster at this revision. */
  readonly expected: readonly string[];
}

/** Takes a snapshot. Returns undefined if it is empty. */
async function save(member: number, { cluster }: Field): Promise<Saved | undefined> {
  await using source = cluster.connectTo(member);
  const blobs = await Array.fromAsync(
    source.maintenance.snapshot({ timeoutMs: 4 * callMs }),
    ({ blob }) => blob,
  );
  const bytes = Buffer.concat(blobs);
  const { revision } = snapshotStatus({
    sizeBytes: bytes.length,
    read: (offset, length) => bytes.subarray(offset, offset + length),
  });
  // The member is being rebuilt, and has no data yet.
  if (revision === 0) return undefined;
  await using client = cluster.connect();
  return { bytes, revision, expected: await keysAt(client, revision, { serializable: false }) };
}

async function restoredKeys(
  file: string,
  plan: MemberPlan,
  revision: number,
  { cluster, binary }: Field,
): Promise<readonly string[]> {
  const args = ["snapshot", "restore", file, ...restoreFlagsOf(plan)];
  const options = { timeoutMs: restoreMs };
  // A build with planted bugs has no tools.
  const program = join(repositoryRoot, "bin/etcdutl");
  const { code, stderr } = await runToEnd(program, args, options);
  if (code !== 0) throw new Error(`the snapshot could not be restored: ${stderr}`);
  await using _files = deferred(() => Promise.all([rm(plan.dataDir, { recursive: true }), rm(file)]));
  await using restored = startMember(binary, plan, { members: [plan], extraArgs: [] });
  await restored.healthy(restoreMs);
  const { auth } = cluster.access;
  // On a busy machine, the member may answer late.
  const timeouts = { dialMs: restoreMs, callMs: restoreMs };
  await using client = connect({ endpoints: [restored.endpoint], timeouts, ...(auth && { auth }) });
  return await keysAt(client, revision, { serializable: false });
}
