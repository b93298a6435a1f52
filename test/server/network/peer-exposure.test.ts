/** The warning of a peer port that admits clients. If this fails, an operator relies on roles that every client can bypass. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test, vi } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { loadConfig } from "../../../src/server/flags/load-config.js";
import { WatchedFiles } from "../../../src/server/tls/file-watch.js";
import { peerPortRisk, watchPeerExposure } from "../../../src/server/tls/peer-exposure.js";
import { type Built, build, ext, pem } from "../../support/certificates/built-certificates.js";
import { makeTempDir } from "../../support/temp-dir.js";

const directory = await makeTempDir("exposure");
afterAll(() => directory.remove());

function bundle(name: string, ...cas: readonly Built[]): string {
  writeFileSync(join(directory.path, name), pem(cas));
  return join(directory.path, name);
}

const [root, other] = [
  build({ name: "ca", extensions: [ext.ca()] }),
  build({ name: "ca", extensions: [ext.ca()] }),
];
const below = build({ name: "below", issuer: root, extensions: [ext.ca()] });
const clients = (...cas: readonly Built[]) => `--trusted-ca-file=${bundle(`c${count++}`, ...cas)}`;
const peers = (...cas: readonly Built[]) => `--peer-trusted-ca-file=${bundle(`p${count++}`, ...cas)}`;
let count = 0;
const tls = "--listen-peer-urls=https://127.0.0.1:2380";
const shared = "it trusts the CA of their certificates";

async function watch(flags: readonly string[]) {
  const args = [
    "--listen-client-urls=https://127.0.0.1:2379",
    "--advertise-client-urls=https://127.0.0.1:2379",
    ...flags,
  ];
  const loaded = await loadConfig({ args, environment: {}, defaultHost: undefined, extensions: [] });
  if (loaded.kind !== "run") throw new Error(JSON.stringify(loaded));
  const warned: unknown[] = [];
  const exposure = watchPeerExposure(loaded.config, {
    ...silentLogger,
    warn: (_caller, _text, fields) => void warned.push(fields?.reason),
  });
  return { exposure, warned, risk: peerPortRisk(loaded.config) };
}

test.each<[title: string, flags: readonly string[], reason?: string]>([
  ["an open member", []],
  ["a client CA that no client port uses", [clients(root), "--listen-client-urls=http://127.0.0.1:2379"]],
  ["two CAs with one name", [tls, clients(root), peers(other)]],
  ["one CA", [tls, clients(root), peers(other, root)], shared],
  ["one intermediate CA", [tls, clients(below), peers(below)], shared],
  ["a client CA below the peer CA", [tls, clients(below), peers(root)], shared],
  ["a peer CA below the client CA", [tls, clients(root), peers(below)]],
  ["the system's CAs for both", [tls, "--client-cert-auth", "--peer-client-cert-auth"], shared],
  ["one CA and allowed names", [tls, clients(root), peers(root), "--peer-cert-allowed-cn=m"]],
  ["a plaintext peer port", [clients(root), peers(other)], "it serves without TLS"],
  ["peer TLS without client certificates", [tls, clients(root)], "it requires no certificate"],
])("%s", async (_title, flags, reason) => {
  const { exposure, warned } = await watch(flags);
  expect([await exposure(), warned]).toEqual([reason, reason === undefined ? [] : [reason]]);
});

test("the report ends when the clients' CA leaves the peer bundle", async () => {
  const { exposure } = await watch([
    tls,
    clients(root),
    `--peer-trusted-ca-file=${bundle("moved", root, other)}`,
  ]);
  expect(await exposure()).toBe(shared);
  bundle("moved", other);
  expect(await exposure()).toBeUndefined();
});

test.each<[title: string, flags: readonly string[], reason?: string]>([
  ["passwords and plaintext", [], "it serves without TLS"],
  ["passwords and the system's CAs", [tls, "--peer-client-cert-auth"], "it trusts the CAs of the system"],
  ["passwords and a peer CA", [tls, peers(root)]],
  ["one CA", [tls, clients(root), peers(root)], shared],
])("automatic joins with %s", async (_title, flags, reason) => {
  expect(await (await watch(flags)).risk()).toEqual(reason);
});

test.each([
  ["two CAs", other, undefined],
  ["one CA", root, shared],
])("a disk that does not answer changes no verdict: %s", async (_title, ofPeers, reason) => {
  using _refresh = vi.spyOn(WatchedFiles.prototype, "refresh").mockReturnValue(new Promise(() => {}));
  const { exposure, risk } = await watch([tls, clients(root), peers(ofPeers)]);
  expect(await Promise.all([exposure(), risk()])).toEqual([reason, reason]);
});

test.each([
  ["two CAs", other, undefined],
  ["one CA", root, shared],
])(
  "a bundle that cannot be read permits no join, and changes no report: %s",
  async (title, ofPeers, reason) => {
    const { exposure, risk } = await watch([
      tls,
      clients(root),
      `--peer-trusted-ca-file=${bundle(title, ofPeers)}`,
    ]);
    bundle(title);
    expect(await exposure()).toBe(reason);
    await expect(risk()).rejects.toThrow("it is empty");
  },
);
