/** Real members and a real S3 server. If this fails, the bucket is not enough to get a cluster back. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connect, type QuorateClient } from "../../src/client/index.js";
import { makeAgeKey } from "../support/certificates/age-keys.js";
import { describeInOwnNetwork } from "../support/network/own-network.js";
import { startMinio } from "../support/network/s3-servers.js";
import { runToEnd, TestProcess } from "../support/processes/child-process.js";
import {
  advertisedPeerUrl,
  type MemberPlan,
  memberArgs,
  planCluster,
  RunningMember,
} from "../support/processes/cluster.js";
import { repositoryRoot, requireOurBinary } from "../support/processes/server-binary.js";
import { condaTool } from "../support/tools/conda.js";
import { tempPathForTest } from "../support/vitest/fixtures.js";

function start(
  plans: readonly MemberPlan[],
  flags: readonly string[],
  env: Record<string, string>,
): Promise<RunningMember[]> {
  const binary = requireOurBinary();
  return Promise.all(
    plans.map(async (plan) => {
      const member = new RunningMember(
        plan,
        new TestProcess(binary.path, [...memberArgs(binary, plan, plans), ...flags], { env }),
      );
      onTestFinished(async () => void (await member.process.kill()));
      await member.ready();
      return member;
    }),
  );
}

function clientOf(members: readonly RunningMember[]): QuorateClient {
  const client = connect({ endpoints: members.map(({ endpoint }) => endpoint) });
  onTestFinished(() => client.close());
  return client;
}

function hasKey({ kv }: QuorateClient, key: string): Promise<void> {
  return expect.poll(async () => (await kv.get(key, { serializable: true })).count).toBe(1n);
}

const hasSaved = (text: string): boolean => text.includes("saved a backup");

describeInOwnNetwork(
  "an encrypted bucket",
  () => condaTool("minio"),
  () => {
    test("outlives its archiver, feeds a standby, and restores the lost cluster", async () => {
      const { env, bucket, stop } = await startMinio();
      onTestFinished(stop);
      const { members: plans, directory } = await planCluster(4);
      onTestFinished(directory.remove);
      const { recipientsFile, identityFile } = await makeAgeKey(directory.path, "key");
      const url = `s3://${bucket}/a b+c`;
      const [saving, reading] = [
        [`--backup-dir=${url}`, `--backup-recipients-file=${recipientsFile}`],
        `--backup-identity-file=${identityFile}`,
      ];
      const members = await start(plans.slice(0, 3), saving, env);
      const saver = await Promise.any(
        members.map((member) => member.process.stderr.waitFor("a backup", hasSaved).then(() => member)),
      );
      const others = members.filter((member) => member !== saver);
      const { kv } = clientOf(others);
      await kv.put("first", "1");
      const standby = clientOf(await start(plans.slice(3), [`--standby-of=${url}`, reading], env));
      await hasKey(standby, "first");
      await saver.process.kill();
      await expect.poll(() => kv.put("second", "2")).toBeDefined();
      await hasKey(standby, "second");
      expect(others.some(({ process }) => hasSaved(process.stderr.text))).toBe(false);

      for (const { process } of others) await process.kill();
      const { name, dataDir } = saver.plan;
      await rm(dataDir, { recursive: true });
      const peerUrl = advertisedPeerUrl(saver.plan);
      const flags = [
        `--name=${name}`,
        `--data-dir=${dataDir}`,
        `--initial-cluster=${name}=${peerUrl}`,
        `--initial-advertise-peer-urls=${peerUrl}`,
      ];
      const etcdutl = join(repositoryRoot, "bin/etcdutl");
      expect(await runToEnd(etcdutl, ["snapshot", "restore", url, reading, ...flags], { env })).toMatchObject(
        { code: 0 },
      );
      const restored = clientOf(await start([saver.plan], saving, env));
      for (const key of ["first", "second"]) await hasKey(restored, key);
    });

    test.each([
      { flags: ["--backup-dir=b", "--backup-recipients-file=/dev/null"], error: "has no age public key" },
      { flags: ["--backup-dir=gs://bucket"], error: "expected s3://bucket/prefix" },
      { flags: ["--backup-dir=s3://id:hunter2@bucket"], error: "invalid bucket URL" },
      { flags: ["--standby-of=s3://id:hunter2@bucket"], error: "invalid bucket URL" },
    ])("$flags stops the start", async ({ flags, error }) => {
      const directory = await tempPathForTest("bucket");
      const { code, stderr } = await runToEnd(requireOurBinary().path, flags, { cwd: directory });
      expect(stderr).toContain(error);
      expect(stderr).not.toContain("hunter2");
      expect(code).toBeGreaterThan(0);
    });
  },
);
