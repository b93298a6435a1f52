/** The S3 store against real servers, with a proxy for the faults. */
import { randomUUID } from "node:crypto";
import { buffer } from "node:stream/consumers";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import type { ObjectStore } from "../../../../src/extensions/backups/storage/object-store.js";
import { openS3Store } from "../../../../src/extensions/backups/storage/s3/s3-store.js";
import { BackupThread } from "../../../../src/extensions/backups/storage/thread/backup-thread.js";
import { describeInOwnNetwork } from "../../../support/network/own-network.js";
import {
  type Handler,
  type S3Proxy,
  type SeenRequest,
  s3Error,
  startS3Proxy,
} from "../../../support/network/s3-proxy.js";
import { type S3Server, startMinio, startSeaweed } from "../../../support/network/s3-servers.js";
import { condaTool } from "../../../support/tools/conda.js";
import { cases, isLongRun } from "../../../support/vitest/runs.js";
import { expectObject, partBytes, put, small, threeParts } from "./s3-objects.js";

let server: S3Server;
let proxy: S3Proxy;
let thread: BackupThread;
let folder: string;
let store: ObjectStore;

function use(start: () => Promise<S3Server>): void {
  beforeAll(async () => {
    server = await start();
    proxy = await startS3Proxy(server.endpoint);
    thread = new BackupThread({ ...server.env, AWS_ENDPOINT_URL: proxy.endpoint });
  });
  afterAll(() => Promise.all([thread.stop(), proxy.stop(), server.stop()]));
  beforeEach(async () => {
    proxy.handler = undefined;
    proxy.requests.length = 0;
    folder = `a b+c/ü&%20=${randomUUID()}`;
    store = await openS3Store(`s3://${server.bucket}/${folder}`, thread);
  });
}

const isPart = ({ url }: SeenRequest): boolean => url.includes("partNumber=2");
const isCompletion = ({ method, url }: SeenRequest): boolean =>
  method === "POST" && url.includes("uploadId=");
const always = Number.POSITIVE_INFINITY;

/** The first `count` matching requests meet the fault. */
function inject(count: number, matches: (request: SeenRequest) => boolean, fault: Handler): { met: number } {
  const state = { met: 0 };
  proxy.handler = (request, forward) => {
    if (!matches(request) || state.met === count) return forward();
    state.met++;
    return fault(request, forward);
  };
  return state;
}

async function uploadsOf(Prefix: string): Promise<number> {
  return (await server.admin.listMultipartUploads({ Bucket: server.bucket, Prefix })).Uploads?.length ?? 0;
}

function testObjects(): void {
  test("opens without a request, and puts a small object with one, under the literal prefix", async () => {
    await put(store, "a");
    expect(proxy.requests).toHaveLength(1);
    expect(await server.admin.headObject({ Bucket: server.bucket, Key: `${folder}/a` })).toMatchObject({
      ContentLength: small.length,
    });
  });

  test.each([0, partBytes, threeParts.length])(
    "stores %i bytes without what other providers refuse",
    async (sizeBytes) => {
      await put(store, "a", threeParts.subarray(0, sizeBytes));
      await expectObject(store, "a", threeParts.subarray(0, sizeBytes));
      expect(await store.list()).toEqual(["a"]);
      await store.delete(["a", "missing"]);
      await expect(buffer(store.get("a"))).rejects.toMatchObject({ code: "ENOENT" });
      const headers = proxy.requests.flatMap((request) => Object.keys(request.headers));
      expect(headers.filter((name) => /checksum|trailer|^if-|^expect/.test(name))).toEqual([]);
    },
  );

  test("lists and deletes more than 1,000 objects, and none of another folder", async () => {
    const names = Array.from({ length: 1_010 }, (_, at) => String(1_000 + at));
    for (let from = 0; from < names.length; from += 10)
      await Promise.all(names.slice(from, from + 10).map((name) => put(store, name)));
    for (const rest of ["/deeper/a", "-beside/a"])
      await server.admin.putObject({ Bucket: server.bucket, Key: folder + rest, Body: small });
    expect(await store.list()).toEqual(names);
    expect(await store.list({ after: "1004" })).toHaveLength(1_005);
    expect(await store.list({ prefix: "19", after: "1998" })).toEqual(["1999"]);
    proxy.requests.length = 0;
    await store.delete(names);
    expect(proxy.requests).toHaveLength(2);
    expect(await store.list()).toEqual([]);
  });

  test("takes a missing bucket neither for an empty one nor for a missing object", async () => {
    const missing = await openS3Store("s3://missing/a", thread);
    await expect(missing.list()).rejects.toThrow("cannot list s3://missing/a: NoSuchBucket");
  });

  test.each([small, threeParts])("leaves nothing if the content fails (%#)", async (bytes) => {
    const failure = new Error("the disk failed");
    async function* content() {
      yield bytes;
      throw failure;
    }
    await expect(store.put("a", content(), bytes.length)).rejects.toBe(failure);
    expect(await store.list()).toEqual([]);
    expect(await uploadsOf(`${folder}/a`)).toBe(0);
  });

  test("discards only the abandoned uploads of its own folder", async () => {
    const keys = ["/dead", "/running", "/deeper/dead", "-beside/dead"].map((rest) => folder + rest);
    for (const Key of keys) await server.admin.createMultipartUpload({ Bucket: server.bucket, Key });
    await store.discardUnfinished((name) => name.endsWith("dead"));
    expect(await Promise.all(keys.map(uploadsOf))).toEqual([0, 1, 1, 1]);
  });

  test("succeeds if the response to a completion is lost", async () => {
    const fault = inject(1, isCompletion, (_, forward) => forward().then(() => "reset"));
    await put(store, "a", threeParts);
    expect(fault.met).toBe(1);
    await expectObject(store, "a", threeParts);
  });

  test("resumes a download as long as it progresses", async () => {
    await put(store, "a", threeParts);
    const fault = inject(always, Boolean, async (_, forward) => ({
      ...(await forward()),
      cutAfter: 1_500_000,
    }));
    await expectObject(store, "a", threeParts);
    expect(fault.met).toBeGreaterThan(6);
  });
}

function testUploadFaults(): void {
  const error = s3Error(200, "InternalError");
  test.each<[string, typeof isPart, Handler]>([
    ["SlowDown", isPart, () => s3Error(503, "SlowDown")],
    ["a reset", isPart, () => "reset"],
    ["a server that never answers", isPart, () => new Promise(() => {})],
    ["an error inside a 200", isCompletion, () => error],
    [
      "an error between white space inside a 200",
      isCompletion,
      () => ({ status: 200, body: `  ${error.body}\n` }),
    ],
    ["a 200 with only white space", isCompletion, () => ({ status: 200, body: "   " })],
    ["a 200 that breaks off", isCompletion, () => ({ ...error, cutAfter: 3 })],
  ])("continues an upload after %s", async (_, matches, handler) => {
    inject(1, matches, handler);
    await put(store, "a", threeParts);
    expect(proxy.requests.filter(matches)).toHaveLength(2);
    await expectObject(store, "a", threeParts);
  });

  test("fails if no completion succeeds, although an earlier object has that name and size", async () => {
    await put(store, "a", threeParts);
    inject(always, isCompletion, () => ({ status: 200, body: `${error.body}\n` }));
    await expect(put(store, "a", threeParts)).rejects.toThrow("cannot put a");
    expect(await uploadsOf(`${folder}/a`)).toBe(0);
  });

  test("stores nothing that was corrupted on its way", async () => {
    proxy.handler = ({ body }, forward) => {
      body.fill(0);
      return forward();
    };
    await expect(put(store, "a")).rejects.toThrow("HTTP 400");
    expect(await store.list()).toEqual([]);
  });

  test("fails and aborts a running upload when it is closed", async () => {
    inject(1, isPart, () => new Promise(() => store.close()));
    await expect(put(store, "a", threeParts)).rejects.toThrow("is closed");
    await expect.poll(() => uploadsOf(`${folder}/a`)).toBe(0);
  });

  test("chooses parts of which 10,000 hold the object", async () => {
    await store.put(
      "a",
      (async function* () {
        yield threeParts;
      })(),
      10_000 * threeParts.length,
    );
    expect(proxy.requests.filter(isPart)).toEqual([]);
  });
}

function testOtherFaults(): void {
  test("reports an outage, and works after it", async () => {
    proxy.handler = () => "reset";
    await expect(put(store, "a")).rejects.toThrow(`cannot put a in ${store.location}: `);
    proxy.handler = undefined;
    await put(store, "a");
  });

  test("takes no web page for an empty bucket or a stored object", async () => {
    proxy.handler = () => ({ status: 200, body: "<html><body>Welcome</body></html>" });
    await expect(store.list()).rejects.toThrow("not from an S3 server");
    await expect(put(store, "a")).rejects.toThrow("not from an S3 server");
  });

  test("gives up a download that does not progress, and joins no two versions", async () => {
    await put(store, "a");
    inject(always, Boolean, async (_, forward) => ({ ...(await forward()), cutAfter: 0 }));
    await expect(buffer(store.get("a"))).rejects.toThrow("broke off after 0 bytes");
    inject(1, Boolean, async (_, forward) => {
      const reply = await forward();
      await put(store, "a", Buffer.from("other"));
      return { ...reply, cutAfter: 2 };
    });
    await expect(buffer(store.get("a"))).rejects.toThrow("replaced during its download");
  });

  const denied = (key: string) => ({
    status: 200,
    body: `<DeleteResult><Error><Key>${key}</Key><Code>AccessDenied</Code></Error></DeleteResult>`,
  });
  const many = Array.from({ length: 100 }, (_, at) => String(at));

  test("reports deletes that are denied, and gives up only if all are", async () => {
    proxy.handler = () => s3Error(403, "AccessDenied");
    await expect(store.delete(many)).rejects.toThrow(/100 of 100 objects remain.*AccessDenied \(HTTP 403\)/);
    expect(proxy.requests.length).toBeLessThan(20);
    inject(
      always,
      ({ method, url }) => method === "POST" || url.includes("/0?"),
      () => s3Error(403, "AccessDenied"),
    );
    await expect(store.delete(many)).rejects.toThrow(": 1 of 100 objects remain");
  });

  test.each([
    s3Error(501, "NotImplemented"),
    s3Error(400, "MalformedXML"),
    { status: 405, body: "" },
    denied("a"),
  ])("deletes one by one where a provider refuses a bulk delete with $status", async (refusal) => {
    await put(store, "a");
    inject(
      always,
      ({ method }) => method === "POST",
      () => refusal,
    );
    await store.delete(["a"]);
    expect(await store.list()).toEqual([]);
  });

  test("writes to a bucket with Object Lock, where a delete only hides an object", async () => {
    const Bucket = "locked";
    await server.admin.createBucket({ Bucket, ObjectLockEnabledForBucket: true });
    const Rule = { DefaultRetention: { Mode: "COMPLIANCE", Days: 1 } } as const;
    await server.admin.putObjectLockConfiguration({
      Bucket,
      ObjectLockConfiguration: { ObjectLockEnabled: "Enabled", Rule },
    });
    const locked = await openS3Store(`s3://${Bucket}`, thread);
    await Promise.all([put(locked, "a"), put(locked, "b", threeParts)]);
    await locked.delete(["a"]);
    expect(await locked.list()).toEqual(["b"]);
    expect((await server.admin.listObjectVersions({ Bucket })).Versions).toHaveLength(2);
  });
}

const download = () => Promise.all(cases<"minio" | "weed">(["minio"], ["weed"]).map(condaTool));

describeInOwnNetwork("the S3 store", download, () => {
  // It has no volumes in its first 15 s, which pass during the other tests.
  let seaweed: S3Server;
  if (isLongRun)
    beforeAll(async () => {
      seaweed = await startSeaweed();
      return seaweed.stop;
    });
  describe("with MinIO", () => {
    use(startMinio);
    testObjects();
    testUploadFaults();
    testOtherFaults();
  });
  if (isLongRun)
    describe("with SeaweedFS", () => {
      use(async () => seaweed);
      testObjects();
    });
});
