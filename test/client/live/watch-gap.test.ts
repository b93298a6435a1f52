/** If these fail, a program keeps a lost write after a restore, or reads everything again although it has seen none. */
import { expect, test } from "vitest";
import { GrpcCode, type Watcher } from "../../../src/client/index.js";
import { startRestorableServer } from "../restorable-server.js";

/** The values up to the one that is "end". */
async function valuesOf(watcher: Watcher): Promise<readonly string[]> {
  const values: string[] = [];
  for await (const { events } of watcher) {
    values.push(...events.map(({ kv }) => String(kv.value)));
    if (values.includes("end")) break;
  }
  return values;
}

test("after one lost write, only the watches continue that cannot have begun at it", async () => {
  const { far, near, proxy, saveSnapshot, restoreSnapshot } = await startRestorableServer();
  const kept = (await near().kv.put("k", "kept")).header.revision;
  const afterRead = far.watch("k", { startRevision: kept + 1n });
  await afterRead.ready();
  await saveSnapshot();
  const lost = (await near().kv.put("other", "lost")).header.revision;
  const atOwnWrite = far.watch("k", { startRevision: lost });
  await atOwnWrite.ready();
  await restoreSnapshot();
  const first = (await near().kv.put("k", "end")).header.revision - 1n;
  proxy.resume();

  const compacted = { code: GrpcCode.OutOfRange, compactRevision: first };
  await expect(valuesOf(atOwnWrite)).rejects.toMatchObject(compacted);
  await expect(valuesOf(far.watch("k", { startRevision: lost }))).rejects.toMatchObject(compacted);
  expect(await valuesOf(afterRead)).toEqual(["end"]);
  expect(await valuesOf(far.watch("k", { startRevision: 1 }))).toEqual(["kept", "end"]);
});

test("a second restore of one file begins above the revisions and terms of the first, and keeps the history", async () => {
  const { near, saveSnapshot, restoreSnapshot } = await startRestorableServer();
  for (let at = 2; at <= 9; at++) await near().kv.put("k", String(at));
  await saveSnapshot();
  let seen = (await near().kv.put("k", "lost")).header;
  for (const _ of [1, 2]) {
    await restoreSnapshot();
    const { header } = await near().kv.put("k", "restored");
    expect(header.revision).toBeGreaterThan(seen.revision + 1n);
    expect(header.raftTerm).toBeGreaterThan(seen.raftTerm);
    seen = header;
  }

  const { kv } = near();
  const valueAt = async (revision: number) => String((await kv.get("k", { revision })).kvs[0]!.value);
  // The first is a lost revision, and the second more writes back than there are.
  for (const revision of [10n, seen.revision - 20n])
    await expect(kv.compact(revision)).rejects.toMatchObject({ code: GrpcCode.OutOfRange });
  expect(await valueAt(2)).toBe("2");
  await kv.compact(seen.revision - 4n);
  expect(await valueAt(6)).toBe("6");
  await expect(valueAt(5)).rejects.toMatchObject({ code: GrpcCode.OutOfRange });
});
