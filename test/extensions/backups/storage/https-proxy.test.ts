/** A bucket and the sources of its credentials behind a proxy. Only the proxy knows their host names, so no request can succeed without it. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { get } from "node:https";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream";
import { expect, onTestFinished, test } from "vitest";
import { bypassesProxy, proxyAgent } from "../../../../src/extensions/backups/storage/s3/https-proxy.js";
import { makeAuthority } from "../../../support/certificates/certificates.js";
import { describeInOwnNetwork } from "../../../support/network/own-network.js";
import { listenOnLoopback } from "../../../support/network/ports.js";
import { type Handler, s3Error, startS3Proxy } from "../../../support/network/s3-proxy.js";
import { withoutSharedFiles } from "../../../support/network/s3-servers.js";
import { makeTempDir } from "../../../support/temp-dir.js";
import { openWith, put } from "./s3-objects.js";

const keys = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "secret" };
const expiry = new Date(Date.now() + 86_400_000);
const roleCredentials = {
  accessKeyId: "id",
  secretAccessKey: "secret",
  sessionToken: "token",
  expiration: expiry.getTime(),
};
const bodies: Record<string, string> = {
  "sso.test": JSON.stringify({ roleCredentials }),
  "sts.test": `<Response><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>id</AccessKeyId>
    <SecretAccessKey>secret</SecretAccessKey></Credentials></AssumeRoleWithWebIdentityResult></Response>`,
};
const serve: Handler = ({ headers }) => ({
  status: 200,
  headers: { etag: "tag" },
  body: bodies[headers.host!] ?? "",
});

async function startSite() {
  const authority = makeAuthority();
  const pair = authority.issue(
    "server",
    "subjectAltName=DNS:s3.test,DNS:sts.test,DNS:sso.test,IP:127.0.0.1,IP:0.0.0.0",
  );
  authority.close();
  const [server, directory] = await Promise.all([startS3Proxy("", pair), makeTempDir("https-proxy")]);
  server.handler = serve;
  const tunnels: string[] = [];
  const proxy = createServer().on("connect", ({ url, headers }, socket) => {
    if (headers["proxy-authorization"] !== `Basic ${btoa("user:p@ss")}`)
      return void socket.end("HTTP/1.1 407 No\r\n\r\n");
    tunnels.push(url!);
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(socket, connect(Number(new URL(server.endpoint).port), "127.0.0.1"), socket, () => {});
  });
  const port = await listenOnLoopback(proxy);
  onTestFinished(async () => void (await Promise.all([proxy.close(), server.stop(), directory.remove()])));
  const saved = async (name: string, content: string | Buffer): Promise<string> => {
    const path = join(directory.path, name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, content);
    return path;
  };
  const address = `127.0.0.1:${port}`;
  const usual = {
    ...withoutSharedFiles,
    HOME: directory.path,
    HTTPS_PROXY: `user:p%40ss@${address}`,
    AWS_CA_BUNDLE: await saved("ca.crt", authority.ca),
    AWS_ENDPOINT_URL: "https://s3.test",
    AWS_ENDPOINT_URL_STS: "https://sts.test",
    AWS_ENDPOINT_URL_SSO: "https://sso.test",
  };
  const putTwice = async (env: NodeJS.ProcessEnv): Promise<void> => {
    const store = await openWith({ ...usual, ...env }, "s3://bucket");
    for (const name of ["a", "b"]) await put(store, name);
  };
  return { server, address, tunnels, saved, putTwice };
}

function testTunnels(): void {
  test("carries the requests to STS and to the bucket, and keeps its tunnel", async () => {
    const { putTwice, saved, tunnels } = await startSite();
    await putTwice({ AWS_WEB_IDENTITY_TOKEN_FILE: await saved("token", "token"), AWS_ROLE_ARN: "role" });
    expect(tunnels).toEqual(["sts.test:443", "s3.test:443"]);
  });

  test("carries those for single sign-on", async () => {
    const { putTwice, saved, tunnels } = await startSite();
    const token = JSON.stringify({ accessToken: "token", expiresAt: expiry });
    await saved(`.aws/sso/cache/${createHash("sha1").update("start").digest("hex")}.json`, token);
    const profile =
      "[default]\nsso_start_url=start\nsso_region=eu-west-3\nsso_account_id=1\nsso_role_name=role";
    await putTwice({ AWS_CONFIG_FILE: await saved("config", profile) });
    expect(tunnels).toEqual(["sso.test:443", "s3.test:443"]);
  });

  test("does not replace the check of the bucket's certificate", async () => {
    const { putTwice } = await startSite();
    await expect(putTwice({ ...keys, AWS_CA_BUNDLE: "" })).rejects.toThrow("certificate");
    await expect(putTwice({ ...keys, AWS_ENDPOINT_URL: "https://other.test" })).rejects.toThrow("altnames");
  });

  test("is named when it fails, without its password", async () => {
    const { putTwice, address } = await startSite();
    const HTTPS_PROXY = `http://user:wrong@${address}`;
    const hint = `(HTTPS_PROXY sends requests for s3.test through ${address}; to bypass it, add s3.test to NO_PROXY)`;
    await expect(putTwice({ ...keys, HTTPS_PROXY })).rejects.toMatchObject({
      message: `cannot put a in s3://bucket: HTTPS_PROXY opened no tunnel to s3.test:443: HTTP 407 ${hint}`,
    });
    await expect(putTwice({ ...keys, HTTPS_PROXY: `http://user:w/r@ng@${address}` })).rejects.toThrow(hint);
    await expect(putTwice({ ...keys, HTTPS_PROXY: `"${HTTPS_PROXY}"` })).rejects.toThrow(
      "HTTPS_PROXY must be a URL",
    );
  });

  test.each([
    { proxy: "HTTPS_PROXY", list: "NO_PROXY" },
    { proxy: "https_proxy", list: "no_proxy" },
  ])(
    "is named in $proxy if the bucket refuses what it carries, and the advice helps",
    async ({ proxy, list }) => {
      const { putTwice, server, address, tunnels } = await startSite();
      server.handler = (...request) =>
        tunnels.length > 0 ? s3Error(403, "AccessDenied") : serve(...request);
      // This address leads to the mock on loopback, but is not exempt from the proxy.
      const AWS_ENDPOINT_URL = server.endpoint.replace("127.0.0.1", "0.0.0.0");
      const env = {
        ...keys,
        AWS_ENDPOINT_URL,
        HTTPS_PROXY: "",
        [proxy]: `user:p%40ss@${address}`,
        [list]: "other",
      };
      const text = await putTwice(env).catch(String);
      expect(text).toContain(`${proxy} sends requests for 0.0.0.0 through ${address};`);
      const [, host, variable] = /add (\S+) to (\w+)/.exec(text!)!;
      expect(variable).toBe(list);
      tunnels.length = 0;
      await putTwice({ ...env, [variable!]: `other,${host}` });
      server.handler = () => s3Error(403, "AccessDenied");
      await expect(putTwice({ ...env, [variable!]: host })).rejects.toThrow(/AccessDenied$/);
    },
  );

  test("has an agent that gives up a silent tunnel", async () => {
    const proxy = createServer().on("connect", (_, socket) => socket.write("HTTP/1.1 200 OK\r\n\r\n"));
    const port = await listenOnLoopback(proxy);
    onTestFinished(() => void proxy.close());
    const HTTPS_PROXY = `127.0.0.1:${port}`;
    const request = get("https://s3.test", { agent: proxyAgent({ HTTPS_PROXY }, { timeout: 500 }) });
    await expect(once(request, "response")).rejects.toThrow(/^HTTPS_PROXY opened no tunnel.* timed out$/);
  });

  test("is not asked for loopback, or for a host in NO_PROXY", async () => {
    const { putTwice, server, tunnels } = await startSite();
    await putTwice({ ...keys, AWS_ENDPOINT_URL: server.endpoint });
    await expect(putTwice({ ...keys, NO_PROXY: "test", AWS_MAX_ATTEMPTS: "1" })).rejects.toThrow(
      "getaddrinfo",
    );
    expect(tunnels).toEqual([]);
  });
}

function testNoProxy(): void {
  test.each([
    [
      "a.example",
      ["*", "a.example", "x, EXAMPLE", ".example", "*.example", "example:443"],
      ["", "ample", ".a.example", "example:80"],
    ],
    ["192.0.2.1", ["192.0.2.1:443", "192.0.2.0/24"], ["2.1", "192.0.2.2", "192.0.2.0/33", "::/0"]],
    ["2001:db8::1", ["2001:db8::1", "[2001:db8::1]:443", "2001:db8::/32"], ["2001:db8::2"]],
  ])("matches %s with NO_PROXY", (host, matching, others) => {
    expect([...matching, ...others].filter((list) => bypassesProxy(host, 443, list))).toEqual(matching);
  });
}

describeInOwnNetwork(
  "HTTPS_PROXY",
  async () => {},
  () => {
    testTunnels();
    testNoProxy();
  },
);
