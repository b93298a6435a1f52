/** Running members and `quorate why`. If this fails, a cluster stops one day without a warning, or `why` blames the network. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { connect } from "../../src/client/index.js";
import { startServer } from "../../src/embedded/testing.js";
import { renewalMsMax } from "../../src/server/tls/certificate-files.js";
import {
  type Built,
  build,
  ext,
  keyPem,
  loopback,
  type Plan,
  pem,
} from "../support/certificates/built-certificates.js";
import { whyAt } from "../support/manual/advice.js";
import { freePorts } from "../support/network/ports.js";
import { tempDirForAllTests } from "../support/vitest/fixtures.js";

const directory = tempDirForAllTests("expiry");

type Days = NonNullable<Plan["days"]>;
const [ending, fresh, ended]: readonly [Days, Days, Days] = [
  [-360, 5.5],
  [-1, 365],
  [-365, -2.5],
];
const ca = build({ name: "ca", extensions: [ext.ca()] });
const issue = (name: string, days: Days) =>
  build({ name, days, issuer: ca, extensions: [ext.names(loopback)] });

function saved(name: string, content: Buffer): string {
  writeFileSync(join(directory.path, name), content);
  return join(directory.path, name);
}

function pair(name: string, built: Built): readonly [cert: string, key: string] {
  return [saved(`${name}.crt`, pem([built])), saved(`${name}.key`, keyPem(built))];
}

function flagsOf(user: string, days: Days = fresh): readonly string[] {
  const [cert, key] = pair(user, issue(user, days));
  return [`--cacert=${saved("ca.crt", pem([ca]))}`, `--cert=${cert}`, `--key=${key}`];
}

function clientOf(endpoint: string, user: string, days: Days = fresh) {
  const built = issue(user, days);
  return connect({
    endpoints: [endpoint],
    tls: { caPem: pem([ca]), certPem: pem([built]), keyPem: keyPem(built) },
  });
}

function serving(name: string, days: Days) {
  const [certFile, keyFile] = pair(name, issue(name, days));
  const trustedCaFile = saved(`${name}-ca.crt`, pem([ca]));
  return {
    name,
    certFile,
    keyFile,
    trustedCaFile,
    clientCertAuth: true,
    listenClientUrls: "https://127.0.0.1:0",
  };
}

/** Only a bootstrap uses the first two, and a member makes no calls to itself. */
const unused = ["discovery-cert", "discovery-cacert", "client-cert-file"];

test("the file of each flag with a certificate or a CA has a metric, which follows the file that is in use", async () => {
  const page = readFileSync(new URL("../../docs/reference/flags.md", import.meta.url), "utf8");
  const named = page
    .split(/^#+ .*proxy/im)[0]!
    .matchAll(/^\| `--([a-z-]*(?:cert|cert-file|ca-file))` \| string/gm);
  const names = [...new Set([...named].map(([, name]) => name!))].filter((name) => !unused.includes(name));
  expect(names).toContain("standby-cert-file");
  const camel = (name: string) => name.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
  const files = names.flatMap((name) => {
    if (name.endsWith("ca-file")) return [[camel(name), saved(`${name}.crt`, pem([ca]))]];
    const [cert, key] = pair(name, issue(name, ending));
    return [
      [camel(name), cert],
      [camel(name.replace("cert", "key")), key],
    ];
  });
  const [peerPort, metricsPort] = await freePorts(2);
  const { now } = Date;
  let laterMs = 0;
  using _clock = vi.spyOn(Date, "now").mockImplementation(() => now() + laterMs);
  const peerUrl = `https://127.0.0.1:${peerPort}`;
  await using _server = await startServer({
    ...Object.fromEntries(files),
    ...{ listenPeerUrls: peerUrl, initialAdvertisePeerUrls: peerUrl, initialCluster: `test=${peerUrl}` },
    listenClientUrls: "https://127.0.0.1:0",
    listenMetricsUrls: `http://127.0.0.1:${metricsPort}`,
  });
  const metrics = async () => (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
  const daysLeft = async (name: string): Promise<number> => {
    const text = await metrics();
    const [, seconds] =
      new RegExp(`^quorate_certificate_expiration.*/${name}.crt".* (\\d+)$`, "m").exec(text) ?? [];
    return Math.floor((Number(seconds) - Date.now() / 1_000) / 86_400);
  };
  for (const name of names) expect(await daysLeft(name), name).toBeGreaterThanOrEqual(5);
  for (const name of names.filter((one) => one.endsWith("cert-file"))) {
    const renewed = issue(name, [-1, 99.5]);
    saved(`${name}.crt`, pem([renewed]));
    expect(await daysLeft(name), `${name} without its key`).toBe(5);
    pair(name, renewed);
    await expect.poll(() => daysLeft(name)).toBe(99);
  }

  for (const name of names.filter((one) => one.endsWith("cert-file"))) {
    saved(`${name}.crt`, pem([issue(name, fresh)]));
    laterMs += renewalMsMax;
    await expect.poll(metrics).toMatch(new RegExp(`^quorate_certificate_problems.*/${name}.crt".* 1$`, "m"));
  }
  // No pair matches now.
  for (const name of names.filter((one) => one.endsWith("ca-file"))) {
    saved(`${name}.crt`, pem([build({ name: "next", days: [-1, 200.5], extensions: [ext.ca()] })]));
    await expect.poll(() => daysLeft(name)).toBe(200);
  }
});

test("every user sees the member's certificate, and only root those of the users", async () => {
  await using server = await startServer(serving("m1", ending));
  await using root = clientOf(server.endpoint, "root");
  for (const user of ["root", "app", "other"]) await root.auth.userAdd(user, { noPassword: true });
  await root.auth.userGrantRole("root", "root");
  await root.auth.enable();
  await using app = clientOf(server.endpoint, "app", ending);
  await app.load.member();
  const saidTo = async (user: string): Promise<string> => {
    const flags = flagsOf(user);
    let said = "";
    // On a busy host, an answer can come too late for `why`.
    await expect
      .poll(async () => (said = await whyAt(server.endpoint, ...flags)))
      .toMatch(/m1.crt of m1 expires in 5.5 days .*\n.*quorate setup renew/);
    return said;
  };
  const [toRoot, toOther] = [await saidTo("root"), await saidTo("other")];
  expect(toRoot).toContain("The certificate of the user app at 127.0.0.1 expires in 5.5 days");
  expect(toOther).not.toContain("user app");
});

test("why says which certificate has expired: its own, that of one member, or that of the only one that it knows", async () => {
  const urls = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const start = (name: string, at: number) =>
    startServer({
      ...serving(name, fresh),
      ...{
        listenPeerUrls: urls[at]!,
        initialAdvertisePeerUrls: urls[at]!,
        initialCluster: `a=${urls[0]},b=${urls[1]}`,
      },
    });
  const servers = await Promise.all(["a", "b"].map(start));
  await using a = servers[0]!;
  await using b = servers[1]!;
  pair("b", issue("b", ended));
  const [flags, lateFlags] = [flagsOf("root"), flagsOf("late", ended)];
  await Promise.all([
    expect
      .poll(() => whyAt(a.endpoint, ...flags))
      .toMatch(/b runs, but its certificate for clients has expired/),
    expect
      .poll(() => whyAt(b.endpoint, ...flags))
      .toMatch(/member's certificate or its CA has expired.*setup renew/),
    whyAt(a.endpoint, ...lateFlags).then((said) =>
      expect(said).toMatch(/client certificate of this command expired 2.5 days ago.*setup renew/),
    ),
  ]);
});
