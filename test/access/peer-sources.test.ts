/**
 * From which address a member reaches a real peer port, and what it says of a refusal. If this fails, a cluster on second addresses never
 * forms, or one that worked behind NAT no longer does. Linux has all of 127.0.0.0/8, and connects from 127.0.0.1.
 */
import "../support/vitest/own-modules.js";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { silentLogger } from "../../src/base/logger.js";
import { exchange } from "../../src/net/etcd-peer/exchange.js";
import type { KnownAddresses } from "../../src/server/network/known-addresses.js";
import { peerDialers } from "../../src/server/network/peer-connector.js";
import { memoryOfProcess } from "../../src/server/process/process-memory.js";
import { listenTls } from "../../src/server/tls/tls.js";
import { configOf } from "../server/flags/loaded.js";
import { makeAuthority } from "../support/certificates/certificates.js";
import { startServer } from "../support/network/grpc-server.js";
import { makeTempDir } from "../support/temp-dir.js";

vi.mock("node:os", async (original) => ({
  ...(await original<typeof import("node:os")>()),
  networkInterfaces: () => ({
    lo: [{ address: "127.0.0.1" }, { address: "127.0.0.2" }],
    other: [{ address: "127.0.0.3" }],
  }),
}));

const directory = await makeTempDir("peer-sources");
const authority = makeAuthority();
afterAll(async () => {
  authority.close();
  await directory.remove();
});

const hosts: Readonly<Record<string, string>> = {
  "second.example": "127.0.0.2",
  "apart.example": "127.0.0.3",
};
const lookup = async (name: string) => [hosts[name]!];

function flagsFor(name: string, extension: string): readonly string[] {
  const { cert, key } = authority.issue(name, extension);
  return Object.entries({ cert, key, "trusted-ca": authority.ca }).map(([kind, pem]) => {
    writeFileSync(join(directory.path, `${name}.${kind}`), pem);
    return `--peer-${kind}-file=${join(directory.path, `${name}.${kind}`)}`;
  });
}
const peerFlags = flagsFor("peer", "subjectAltName=IP:127.0.0.1");

/** For each of the two protocols, the source address of an admitted connection, or the error. `flags` are those of both members. */
async function outcomes(
  advertised: string,
  extension: string,
  ...flags: readonly string[]
): Promise<readonly string[]> {
  const { peerTls, tlsPolicy } = await configOf([...peerFlags, ...flags]);
  const address = { url: "https://127.0.0.1:1", endpoint: "peer", alsoPlain: false } as const;
  const tls = listenTls(peerTls, tlsPolicy, address, {
    log: silentLogger,
    resolver: { reverse: async () => [], lookup },
  });
  const seen: string[] = [];
  const admit: typeof tls.admit = async (socket, certificate) => {
    await tls.admit(socket, certificate);
    seen.push(socket.remoteAddress!);
  };
  const peer = await startServer({ tls: { ...tls, admit }, endpoint: "peer" });
  onTestFinished(() => peer.close());

  const own = [`--initial-advertise-peer-urls=https://${advertised}:2380`, ...flagsFor("own", extension)];
  const host = { memory: memoryOfProcess(), holdsProcess: true, reach: <Connect>(by: Connect) => by };
  const addresses = { lookup, reached: () => {} } as unknown as KnownAddresses;
  const dialers = peerDialers(await configOf([...own, ...flags]), host, { logger: silentLogger, addresses });
  const url = `https://127.0.0.1:${peer.port}`;
  const failed = ({ message }: Error) => seen.push(message);
  await dialers.connect(url).then((channel) => channel.close(), failed);
  const request = {
    method: "GET",
    path: "/",
    headers: {},
    body: new Uint8Array(),
    timeoutMs: 60_000,
  } as const;
  await exchange(dialers.openRequest, url, request).catch(failed);
  return seen;
}

const refusal = (cause: string) => expect.stringContaining(`bad certificate: this member${cause}`);

describe.runIf(process.platform === "linux")("a member", () => {
  test.each([
    ["on a second address", "127.0.0.2", "IP:127.0.0.2", "127.0.0.2"],
    ["whose name has a second address", "second.example", "DNS:second.example", "127.0.0.2"],
    ["whose certificate has both addresses", "127.0.0.2", "IP:127.0.0.2,IP:127.0.0.1", "127.0.0.1"],
    [
      "whose name is on another interface",
      "apart.example",
      "DNS:apart.example",
      refusal(" connects from 127.0.0.1"),
    ],
    [
      "that does not have its advertised address",
      "192.0.2.1",
      "IP:192.0.2.1,IP:127.0.0.2",
      refusal(" connects from 127.0.0.1, but its peer certificate is for 192.0.2.1, 127.0.0.2"),
    ],
  ])("%s", async (_, advertised, names, outcome) => {
    expect(await outcomes(advertised, `subjectAltName=${names}`)).toEqual([outcome, outcome]);
  });

  test("leaves the choice to the system if nobody checks it", async () => {
    const seen = await outcomes(
      "127.0.0.2",
      "subjectAltName=IP:127.0.0.2",
      "--peer-skip-client-san-verification",
    );
    expect(seen).toEqual(["127.0.0.1", "127.0.0.1"]);
  });

  test("says that its certificate is only for servers, or that its name is not allowed", async () => {
    const [onlyServer] = await outcomes("127.0.0.1", "extendedKeyUsage=serverAuth");
    expect(onlyServer).toEqual(refusal("'s peer certificate lacks the extended key usage clientAuth"));
    const [notAllowed] = await outcomes(
      "127.0.0.1",
      "subjectAltName=IP:127.0.0.1",
      "--peer-cert-allowed-cn=peer",
    );
    expect(notAllowed).toContain("--peer-cert-allowed-cn");
  });
});
