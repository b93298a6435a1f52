/** Credentials, endpoints and CAs. STS and the metadata services are mocks on loopback, before a bucket that needs no signature. */
import "../../../support/vitest/own-modules.js";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inspect } from "node:util";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { makeCertificates } from "../../../support/certificates/certificates.js";
import { describeInOwnNetwork } from "../../../support/network/own-network.js";
import {
  type Handler,
  type S3Proxy,
  type SeenRequest,
  s3Error,
  startS3Proxy,
} from "../../../support/network/s3-proxy.js";
import {
  type S3Server,
  s3Keys,
  startMinio,
  withoutSharedFiles,
} from "../../../support/network/s3-servers.js";
import { makeTempDir, type TempDir } from "../../../support/temp-dir.js";
import { condaTool } from "../../../support/tools/conda.js";
import { expectObject, openWith, put, threeParts } from "./s3-objects.js";

let directory: TempDir;
let server: S3Server;
let proxy: S3Proxy;
/** Stands in for each service that issues credentials. */
let issuer: S3Proxy;

const hourMs = 3_600_000;
const keys = { AWS_ACCESS_KEY_ID: s3Keys.accessKeyId, AWS_SECRET_ACCESS_KEY: s3Keys.secretAccessKey };

function open(env: NodeJS.ProcessEnv) {
  const endpoints = {
    AWS_ENDPOINT_URL: proxy.endpoint,
    AWS_ENDPOINT_URL_STS: issuer.endpoint,
    AWS_EC2_METADATA_SERVICE_ENDPOINT: issuer.endpoint,
  };
  return openWith({ ...withoutSharedFiles, ...endpoints, ...env }, `s3://${server.bucket}/a`);
}

async function saved(name: string, content: string | Buffer): Promise<string> {
  await writeFile(join(directory.path, name), content);
  return join(directory.path, name);
}

const keyOf = ({ headers }: SeenRequest) => /Credential=(\w+)/.exec(headers.authorization ?? "")?.[1];
const failureOf = (work: Promise<unknown>): Promise<string> => work.then(() => "no error", inspect);

/** The server does not know the mock's keys. */
const unsigned: Handler = ({ headers }, forward) => {
  delete headers.authorization;
  delete headers["x-amz-security-token"];
  return forward();
};

/** The mock issues the key that the token names. */
async function webIdentity(lifeMs: number): Promise<NodeJS.ProcessEnv> {
  proxy.handler = unsigned;
  issuer.handler = ({ body }) => ({
    status: 200,
    body: `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
      <AccessKeyId>${new URLSearchParams(String(body)).get("WebIdentityToken")}</AccessKeyId>
      <SecretAccessKey>hidden-key</SecretAccessKey><SessionToken>hidden-session</SessionToken>
      <Expiration>${new Date(Date.now() + lifeMs).toISOString()}</Expiration>
      </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`,
  });
  return {
    AWS_WEB_IDENTITY_TOKEN_FILE: await saved("token", "first"),
    AWS_ROLE_ARN: "arn:aws:iam::123456789012:role/backups",
  };
}

function testWebIdentity(): void {
  test("keeps credentials that are valid", async () => {
    const store = await open(await webIdentity(hourMs));
    await put(store, "a");
    await store.list();
    expect(proxy.requests.map(keyOf)).toEqual(["first", "first"]);
    expect(issuer.requests).toHaveLength(1);
  });

  test("renews them before they expire, with the token that the file has then", async () => {
    const store = await open(await webIdentity(30_000));
    await put(store, "a");
    await saved("token", "second");
    await put(store, "a");
    expect(proxy.requests.map(keyOf)).toEqual(["first", "second"]);
  });

  test.each([
    [400, "ExpiredToken"],
    [403, "InvalidAccessKeyId"],
  ])("continues an upload whose credentials expire midway with %i %s", async (status, code) => {
    const store = await open(await webIdentity(hourMs));
    proxy.handler = async (request, forward) => {
      if (proxy.requests.length <= 2 || keyOf(request) === "second") return unsigned(request, forward);
      await saved("token", "second");
      return s3Error(status, code);
    };
    await put(store, "a", threeParts);
    expect(proxy.requests.map(keyOf).join(" ")).toBe("first first first second second second");
    await expectObject(store, "a", threeParts);
  });

  test("reports a refusal of STS without the token, and recovers", async () => {
    const store = await open(await webIdentity(hourMs));
    await saved("token", "hidden");
    issuer.handler = ({ body }) => ({
      status: 400,
      body: `<ErrorResponse>${s3Error(400, "InvalidIdentityToken", String(body).replaceAll("&", " ")).body}</ErrorResponse>`,
    });
    const failure = await failureOf(store.list());
    expect(failure).toContain("InvalidIdentityToken");
    expect(failure).not.toContain("hidden");
    await webIdentity(hourMs);
    await store.list();
  });

  test("names a missing token file", async () => {
    const store = await open({ ...(await webIdentity(hourMs)), AWS_WEB_IDENTITY_TOKEN_FILE: "missing" });
    await expect(store.list()).rejects.toThrow("no credentials: open missing: no such file");
  });

  test("hides the secrets that a server quotes", async () => {
    const store = await open(await webIdentity(hourMs));
    proxy.handler = ({ headers }) => s3Error(403, "AccessDenied", `hidden-key ${JSON.stringify(headers)}`);
    const failure = await failureOf(store.list());
    expect(failure).toContain("x-amz-security-token");
    expect(failure).not.toMatch(/hidden|Signature=\w/);
  });
}

function testRoles(): void {
  beforeEach(() => {
    proxy.handler = unsigned;
    const role = {
      AccessKeyId: "role",
      SecretAccessKey: "hidden",
      Token: "hidden",
      Expiration: new Date(Date.now() + hourMs),
    };
    issuer.handler = ({ url }) => ({
      status: 200,
      body: url.endsWith("/role") ? JSON.stringify(role) : "role",
    });
  });

  test("asks the instance metadata service for nothing by default", async () => {
    const store = await open({ AWS_DEFAULTS_MODE: "auto" });
    await expect(store.list()).rejects.toThrow(/no credentials: .*AWS_EC2_METADATA_DISABLED=false/);
    expect(issuer.requests).toEqual([]);
  });

  test("asks it on request", async () => {
    await (await open({ AWS_EC2_METADATA_DISABLED: "false" })).list();
    expect(proxy.requests.map(keyOf)).toEqual(["role"]);
  });

  test("asks the agent that a container's variable names", async () => {
    await (await open({ AWS_CONTAINER_CREDENTIALS_FULL_URI: `${issuer.endpoint}/role` })).list();
    expect(proxy.requests.map(keyOf)).toEqual(["role"]);
  });
}

function testSettings(): void {
  test("reads a profile, and its rotated keys without a restart", async () => {
    const withSecret = (secret: string) =>
      saved(
        "credentials",
        `[ours]\r\naws_access_key_id = ${s3Keys.accessKeyId}\r\naws_secret_access_key = ${secret}\r\n`,
      );
    const store = await open({
      AWS_PROFILE: "ours",
      AWS_CONFIG_FILE: await saved("config", "[profile ours]\nregion = eu-west-3\n"),
      AWS_SHARED_CREDENTIALS_FILE: await withSecret("revoked"),
    });
    await expect(store.list()).rejects.toThrow("SignatureDoesNotMatch");
    expect(proxy.requests).toMatchObject([
      { headers: { authorization: expect.stringContaining("/eu-west-3/") } },
    ]);
    await withSecret(s3Keys.secretAccessKey);
    await store.list();
  });

  test("trusts a private CA only if it is named", async () => {
    const certificates = makeCertificates();
    const secure = await startS3Proxy(server.endpoint, certificates.server);
    onTestFinished(secure.stop);
    const env = { ...keys, AWS_ENDPOINT_URL: secure.endpoint };
    await expect((await open(env)).list()).rejects.toThrow("certificate");
    expect(secure.requests).toEqual([]);
    for (const variable of ["AWS_CA_BUNDLE", "SSL_CERT_FILE"])
      await put(await open({ ...env, [variable]: await saved("ca.crt", certificates.ca) }), "a", threeParts);
  });

  test("puts the bucket in the path for a custom endpoint", async () => {
    await put(
      await open({ ...keys, AWS_ENDPOINT_URL_S3: proxy.endpoint.replace("127.0.0.1", "localhost") }),
      "b",
    );
    expect(proxy.requests[0]!.url).toMatch(/^\/backups\/a\/b\b/);
  });

  test("puts it in the host name on request", async () => {
    const env = {
      ...server.env,
      AWS_S3_FORCE_PATH_STYLE: "false",
      AWS_EC2_METADATA_DISABLED: "true",
      AWS_MAX_ATTEMPTS: "1",
    };
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
    onTestFinished(() => void vi.unstubAllEnvs());
    const { makeClient } = await import("../../../../src/extensions/backups/storage/s3/s3-client.js");
    expect((await makeClient()).client.config.forcePathStyle).toBe(false);
  });

  test.each([
    ["AWS_CA_BUNDLE", "missing.crt", "open missing.crt: no such file"],
    ["AWS_ENDPOINT_URL", "localhost:9000", "must be a URL"],
    ["AWS_ENDPOINT_URL", "http://id:hidden@localhost", "without credentials"],
    ["AWS_S3_FORCE_PATH_STYLE", "perhaps", 'must be "true" or "false"'],
    ["AWS_MAX_ATTEMPTS", "many", "AWS_MAX_ATTEMPTS"],
    ["AWS_SECRET_ACCESS_KEY", "hidden\n", "AWS_SECRET_ACCESS_KEY contains a line break"],
  ])("refuses %s=%j at the start", async (name, value, text) => {
    const failure = await failureOf(open({ ...keys, [name]: value }));
    expect(failure).toContain(text);
    expect(failure).not.toContain("hidden");
  });
}

function testMistakes(): void {
  test.each([
    [{ AWS_SECRET_ACCESS_KEY: '"hidden"' }, "the value of AWS_SECRET_ACCESS_KEY includes quotes"],
    [{ AWS_SECRET_ACCESS_KEY: "hidden " }, "AWS_SECRET_ACCESS_KEY begins or ends with whitespace"],
    [{ AWS_SECRET_ACCESS_KEY: "" }, "AWS_ACCESS_KEY_ID is set without AWS_SECRET_ACCESS_KEY"],
    [{ AWS_ACCESS_KEY_ID: "ASIA1" }, "needs AWS_SESSION_TOKEN"],
    [{ AWS_PROFILE: "ours" }, /the profile ours is not in.*AWS_SECRET_ACCESS_KEY are ignored/],
  ])("names the cause for %j", async (env, text) => {
    const failure = await failureOf((await open({ ...keys, ...env })).list());
    expect(failure).toMatch(text);
    expect(failure).not.toContain("hidden");
  });
}

describeInOwnNetwork(
  "the S3 client",
  () => condaTool("minio"),
  () => {
    beforeAll(async () => {
      [directory, server] = await Promise.all([makeTempDir("s3-settings"), startMinio()]);
      const Statement = [
        {
          Effect: "Allow",
          Principal: "*",
          Action: "s3:*",
          Resource: ["", "/*"].map((rest) => `arn:aws:s3:::${server.bucket}${rest}`),
        },
      ];
      await server.admin.putBucketPolicy({
        Bucket: server.bucket,
        Policy: JSON.stringify({ Version: "2012-10-17", Statement }),
      });
    });
    afterAll(() => Promise.all([directory.remove(), server.stop()]));
    beforeEach(async () => {
      [proxy, issuer] = await Promise.all([startS3Proxy(server.endpoint), startS3Proxy(server.endpoint)]);
      return () => [proxy.stop(), issuer.stop()];
    });
    describe("with a web identity", testWebIdentity);
    describe("without keys", testRoles);
    describe("with keys", testSettings);
    describe("with a mistake", testMistakes);
  },
);
