/** A real member whose bucket misbehaves. If this fails, a fault of the provider costs writes, or goes unnoticed. */
import { randomBytes, randomUUID } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, type TestContext, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { parseObjectName } from "../../src/extensions/backups/storage/object-names.js";
import { type AgeKey, makeAgeKey } from "../support/certificates/age-keys.js";
import { describeInOwnNetwork } from "../support/network/own-network.js";
import { s3Error, startS3Proxy } from "../support/network/s3-proxy.js";
import { type S3Server, s3Keys, startMinio } from "../support/network/s3-servers.js";
import { runToEnd, TestProcess } from "../support/processes/child-process.js";
import { advertisedPeerUrl, memberArgs, planCluster, RunningMember } from "../support/processes/cluster.js";
import { repositoryRoot, requireOurBinary } from "../support/processes/server-binary.js";
import { condaTool } from "../support/tools/conda.js";
import { goTool } from "../support/tools/go-tools.js";

let server: S3Server;

/** One member with a prefix, a proxy and two keys of its own. */
async function makeSite({ expect, onTestFinished }: TestContext) {
  const { members, directory } = await planCluster(1);
  const plan = members[0]!;
  const proxy = await startS3Proxy(server.endpoint);
  const client = connect({ endpoints: [`127.0.0.1:${plan.clientPort}`] });
  onTestFinished(async () => void (await Promise.all([client.close(), proxy.stop(), directory.remove()])));
  const prefix = `a b+${randomUUID()}/`;
  const url = `s3://${server.bucket}/${prefix}`;
  const peerUrl = advertisedPeerUrl(plan);

  async function run(program: string, dataDir: string, flags: readonly string[]): Promise<RunningMember> {
    const args = [...memberArgs(requireOurBinary(), { ...plan, dataDir }, members), ...flags];
    const env = { ...server.env, AWS_ENDPOINT_URL: proxy.endpoint };
    const member = new RunningMember(plan, new TestProcess(program, args, { env }));
    onTestFinished(async () => void (await member.process.kill()));
    await member.healthy();
    return member;
  }

  async function restore(source: readonly string[], etcdutl = join(repositoryRoot, "bin/etcdutl")) {
    const dataDir = join(directory.path, randomUUID());
    const flags = [
      `--name=${plan.name}`,
      `--data-dir=${dataDir}`,
      `--initial-cluster=${plan.name}=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
    ];
    const result = await runToEnd(etcdutl, ["snapshot", "restore", ...source, ...flags], { env: server.env });
    const keys = async (etcd = requireOurBinary().path): Promise<string[]> => {
      expect(result.code, result.stderr).toBe(0);
      const member = await run(etcd, dataDir, []);
      const { kvs } = await client.kv.get("", { prefix: true, keysOnly: true });
      await member.process.kill();
      return kvs.map(({ key }) => String(key));
    };
    return { ...result, keys };
  }

  return {
    ...{ expect, proxy, prefix, restore, kv: client.kv, path: directory.path },
    oldKey: await makeAgeKey(directory.path, "old"),
    newKey: await makeAgeKey(directory.path, "new"),
    start: ({ recipientsFile }: AgeKey, ...flags: string[]) =>
      run(requireOurBinary().path, plan.dataDir, [
        `--backup-dir=${url}`,
        `--backup-recipients-file=${recipientsFile}`,
        ...flags,
      ]),
    restoreWith: ({ identityFile }: Pick<AgeKey, "identityFile">, ...flags: string[]) =>
      restore([url, `--backup-identity-file=${identityFile}`, ...flags]),
  };
}

type Site = Awaited<ReturnType<typeof makeSite>>;

async function objectsOf({ prefix }: Site, ending = ""): Promise<string[]> {
  const { Contents = [] } = await server.admin.listObjectsV2({ Bucket: server.bucket, Prefix: prefix });
  return Contents.map(({ Key }) => Key!).filter((key) => key.endsWith(ending));
}

async function contentOf(Key: string): Promise<Buffer> {
  return Buffer.from(
    await (await server.admin.getObject({ Bucket: server.bucket, Key })).Body!.transformToByteArray(),
  );
}

/** Resolves with the segment that has this put. */
async function putAndArchive(site: Site, key: string): Promise<string> {
  const { header } = await site.kv.put(key, "confidential");
  const find = async () =>
    (await objectsOf(site, ".log.gz.age")).find((object) => {
      const parsed = parseObjectName(object.slice(site.prefix.length));
      return parsed?.kind === "segment" && parsed.span.summary.revision >= header!.revision;
    });
  await site.expect.poll(find, { interval: 250 }).toBeDefined();
  return (await find())!;
}

async function logs(member: RunningMember, text: string): Promise<RunningMember> {
  await member.process.stderr.waitFor(text, (line) => line.includes(text));
  return member;
}

const saved = (member: RunningMember) => logs(member, "saved a backup");

async function changeKeys(context: TestContext): Promise<void> {
  const site = await makeSite(context);
  const first = await site.start(site.oldKey).then(saved);
  await site.kv.put("a", "confidential");
  await first.process.kill();
  const second = await site.start(site.newKey).then(saved);
  await putAndArchive(site, "b");
  await second.process.kill();
  for (const object of await objectsOf(site))
    expect((await contentOf(object)).includes("confidential")).toBe(false);
  expect(await (await site.restoreWith(site.newKey)).keys()).toEqual(["a", "b"]);
  expect(await site.restoreWith(site.oldKey)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("is encrypted to none of the keys"),
  });

  const snapshot = (await objectsOf(site, ".db.gz.age")).at(-1)!;
  await writeFile(join(site.path, "snapshot.db.gz.age"), await contentOf(snapshot));
  const command = "age -d -i new.key snapshot.db.gz.age | gunzip > snapshot.db";
  expect(await runToEnd("sh", ["-c", command], { cwd: site.path })).toMatchObject({ code: 0, stderr: "" });
  const byEtcd = await site.restore([join(site.path, "snapshot.db")], await goTool("etcdutl"));
  expect(await byEtcd.keys(await goTool("etcd"))).toEqual(["a"]);

  // Without the second snapshot, only an unbroken log leads to the end.
  await server.admin.deleteObject({ Bucket: server.bucket, Key: snapshot });
  const identityFile = join(site.path, "both.key");
  await writeFile(identityFile, `${site.oldKey.privateKey}\r\n${site.newKey.privateKey}\r\n`);
  expect(await (await site.restoreWith({ identityFile })).keys()).toEqual(["a", "b"]);
}

async function surviveOutage(context: TestContext): Promise<void> {
  const site = await makeSite(context);
  const member = await site.start(site.oldKey).then(saved);
  site.proxy.handler = () => s3Error(503, "SlowDown", s3Keys.secretAccessKey);
  await site.kv.put("a", "1");
  // Other requests to the bucket may log the error first.
  await logs(member, "backup failed");
  await site.kv.put("b", "2");
  const shown = await Promise.all(["/health?verbose", "/metrics"].map((path) => member.get(path)));
  expect(JSON.stringify(shown)).toContain("SlowDown");
  expect(JSON.stringify(shown) + member.process.stderr.text).not.toContain(s3Keys.secretAccessKey);
  site.proxy.handler = undefined;
  await putAndArchive(site, "c");
  await member.process.kill();
  expect(await objectsOf(site, ".db.gz.age")).toHaveLength(1);
  expect(await (await site.restoreWith(site.oldKey)).keys()).toEqual(["a", "b", "c"]);
}

async function dieInUpload(context: TestContext): Promise<void> {
  const site = await makeSite(context);
  const uploads = async () =>
    ((await server.admin.listMultipartUploads({ Bucket: server.bucket })).Uploads ?? []).filter(({ Key }) =>
      Key!.startsWith(site.prefix),
    );
  const first = await site.start(site.oldKey, "--backup-dir=", "--backup-recipients-file=");
  for (const key of "abcdef") await site.kv.put(key, randomBytes(1_000_000));
  await first.process.kill();
  const hanging = new Promise((reached) => {
    site.proxy.handler = ({ url }, forward) =>
      url.includes("partNumber=2") ? new Promise(reached) : forward();
  });
  const second = await site.start(site.oldKey);
  await hanging;
  await site.kv.put("g", "1");
  await second.process.kill();
  expect(await uploads()).toHaveLength(1);
  site.proxy.handler = undefined;
  const third = await site.start(site.oldKey).then(saved);
  await site.expect.poll(uploads).toEqual([]);
  await third.process.kill();
  expect(await (await site.restoreWith(site.oldKey)).keys()).toEqual([..."abcdefg"]);
}

async function denyDeletes(context: TestContext): Promise<void> {
  const site = await makeSite(context);
  site.proxy.handler = ({ method }, forward) =>
    ["GET", "PUT"].includes(method) ? forward() : s3Error(403, "AccessDenied");
  const member = await site.start(site.oldKey, "--backup-interval=1s", "--backup-keep=1");
  await logs(member, "AccessDenied");
  await putAndArchive(site, "a");
  const snapshots = async () => (await objectsOf(site, ".db.gz.age")).length;
  await site.expect.poll(snapshots, { interval: 250 }).toBeGreaterThan(2);
  site.proxy.handler = undefined;
  await site.expect.poll(snapshots, { interval: 250 }).toBe(1);
}

async function damageObjects(context: TestContext): Promise<void> {
  const site = await makeSite(context);
  const member = await site.start(site.oldKey).then(saved);
  await putAndArchive(site, "a");
  const segment = await putAndArchive(site, "b");
  await putAndArchive(site, "c");
  await member.process.kill();
  const truncate = async (Key: string) =>
    server.admin.putObject({ Bucket: server.bucket, Key, Body: (await contentOf(Key)).subarray(0, -1) });
  const expectRefusal = async (reason: RegExp, ...flags: string[]) =>
    expect(await site.restoreWith(site.oldKey, ...flags)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(reason),
    });
  await truncate(segment);
  await expectRefusal(/log\.gz\.age is truncated/);
  await server.admin.deleteObject({ Bucket: server.bucket, Key: segment });
  await expectRefusal(/is missing before/);
  expect(await (await site.restoreWith(site.oldKey, "--to-revision=2")).keys()).toEqual(["a"]);
  await truncate((await objectsOf(site, ".db.gz.age"))[0]!);
  await expectRefusal(/db\.gz\.age is truncated/, "--to-revision=2");
}

const download = () => Promise.all([condaTool("minio"), goTool("etcd"), goTool("etcdutl")]);

describeInOwnNetwork("backups in a bucket", download, () => {
  beforeAll(async () => {
    server = await startMinio();
  });
  afterAll(() => server.stop());
  // They mostly wait for the archiver's timers.
  test.concurrent("have no gap after a change of keys, and age and gunzip open them for etcd", changeKeys);
  test.concurrent("report an outage without a secret, and catch up after it", surviveOutage);
  test.concurrent("abort the upload that a killed member has left", dieInUpload);
  test.concurrent("continue while deletes are denied, and are pruned later", denyDeletes);
  test.concurrent("are not restored past a truncated or missing object", damageObjects);
});
