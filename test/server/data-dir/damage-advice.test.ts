/** The advice for damaged data. If these fail, the operator of a single member may delete its only copy. */
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { DamageError, RefusalError } from "../../../src/base/etcd/errors.js";
import { withAdvice } from "../../../src/server/data-dir/damage-advice.js";
import { type ClusterPlan, planCluster, startMember } from "../../support/processes/cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";

const own = { clusterId: 1n, memberId: 2n };
const deletes = /delete|empty|erase|wipe/i;

test.each([0, 1, 3])("never asks to delete a directory, with %d known members", (members) => {
  const { message } = withAdvice(new DamageError("the store is damaged"), { members, own }) as Error;
  expect(message).toMatch(/keep this directory/i);
  expect(message).not.toMatch(deletes);
});

test("is not given where nothing proves damage", () => {
  const refusal = new RefusalError("File too large");
  expect(withAdvice(refusal, { members: 1, own })).toBe(refusal);
});

describe("a member with damaged data", () => {
  const binary = requireOurBinary();
  let plan: ClusterPlan;
  afterEach(() => plan.directory.remove());

  /** Starts the first of `count` members, damages one of its files, and returns the text of the next start. */
  async function damaged(count: number, file: (memberDir: string) => Promise<string>): Promise<string> {
    plan = await planCluster(count);
    const member = plan.members[0]!;
    const options = { members: plan.members, extraArgs: [] };
    const first = startMember(binary, member, options);
    // One of several has no leader and never serves, but its log names all initial members.
    const message = count === 1 ? "ready to serve client requests" : "started member";
    await first.process.stderr.waitFor(message, (line) => line.includes(message));
    await first.stop();
    const path = await file(join(member.dataDir, "member"));
    const bytes = await readFile(path);
    bytes[9]! ^= 1;
    await writeFile(path, bytes);
    const second = startMember(binary, member, options);
    expect(await second.process.exited).toEqual({ code: 1, signal: null });
    return second.process.stderr.text;
  }

  const active = async (memberDir: string) => join(memberDir, "store", "active");
  const segment = async (memberDir: string) =>
    join(memberDir, "wal", (await readdir(join(memberDir, "wal")))[0]!);

  test.each([
    ["store", active],
    ["log", segment],
    ["lineage", async (memberDir: string) => join(memberDir, "lineage")],
  ])("that is alone is told to keep its %s and to restore a backup", async (_what, file) => {
    expect(await damaged(1, file)).toMatch(/only member.*keep this directory, and restore a backup/);
  });

  test("whose cluster has others names the command that rebuilds it", async () => {
    expect(await damaged(3, active)).toMatch(/one of 3 members.*"etcdctl member repair [0-9a-f]{10,16}/);
  });
});
