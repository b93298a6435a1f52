/**
 * Certificates that etcd accepts and OpenSSL refuses. If these fail, a cluster whose certificates come from an old script cannot move
 * here, or a member lets somebody in whom no CA knows.
 */
import type { X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeAll, describe, expect, test } from "vitest";
import { type Logger, silentLogger } from "../../../src/base/logger.js";
import { connectOptions, prepareTls } from "../../../src/client/connection/tls-settings.js";
import type { ClientTls } from "../../../src/http2/tls/client-tls.js";
import { noTls } from "../../../src/server/flags/no-tls.js";
import type { TlsConfig } from "../../../src/server/flags/server-config.js";
import { dialTls, listenTls } from "../../../src/server/tls/tls.js";
import { chainFault } from "../../../src/tls/certificate-chain.js";
import { loadPem, readCertificates } from "../../../src/tls/pem.js";
import { type KeyPair, makeAuthority } from "../../support/certificates/certificates.js";
import { policy } from "../../support/certificates/tls-policy.js";
import { noDeadline, openChannel } from "../../support/clients/open-channel.js";
import { startServer, type TestServer } from "../../support/network/grpc-server.js";
import { tempPathForSuite } from "../../support/vitest/fixtures.js";

const folder = tempPathForSuite("old-scripts");
const path = (name: string): string => join(folder, name);
const localhost = "subjectAltName=IP:127.0.0.1,DNS:localhost";
const ofAuthority = "basicConstraints=critical,CA:TRUE";
const withoutKeyIds = "authorityKeyIdentifier=none\nsubjectKeyIdentifier=none";

const pairs: Record<string, KeyPair> = {};
let running: TestServer | undefined;
let refusals: unknown[] = [];
const log: Logger = { ...silentLogger, warn: (_caller, _text, fields) => refusals.push(fields?.error) };

beforeAll(() => {
  const root = makeAuthority();
  const stranger = makeAuthority();
  const below = (name: string, extension: string) => makeAuthority(root.issue(name, extension));
  const limited = below("limited", `${ofAuthority}\nextendedKeyUsage=emailProtection`);
  const named = below("named", `${ofAuthority}\nnameConstraints=permitted;DNS:example.org`);
  const sameName = below("ca", `${ofAuthority}\n${withoutKeyIds}`);
  const short = below("short", "basicConstraints=critical,CA:TRUE,pathlen:0");
  const tooLow = makeAuthority(short.issue("too low", ofAuthority));
  const encipherment = `${localhost}\nkeyUsage=keyEncipherment,dataEncipherment`;
  const withIssuers = (pair: KeyPair, ...issuers: readonly { readonly ca: Buffer }[]): KeyPair => ({
    cert: Buffer.concat([pair.cert, ...issuers.map(({ ca }) => ca)]),
    key: pair.key,
  });
  const noKeyIds = `${localhost}\n${withoutKeyIds}`;
  Object.assign(pairs, {
    "only encipherment": root.issue("m", encipherment),
    "only nonRepudiation": root.issue("m", `${localhost}\nkeyUsage=nonRepudiation`),
    "any extended usage": root.issue("m", `${localhost}\nextendedKeyUsage=anyExtendedKeyUsage`),
    "encipherment, and both uses": root.issue("m", `${encipherment}\nextendedKeyUsage=serverAuth,clientAuth`),
    "the authority's name": root.issue("ca", noKeyIds),
    "the authority's name, and only encipherment": root.issue("ca", `${encipherment}\n${withoutKeyIds}`),
    "an intermediate authority with the root's name": withIssuers(sameName.issue("m", noKeyIds), sameName),
    "a use that is neither": root.issue("m", `${localhost}\nextendedKeyUsage=emailProtection`),
    "encipherment, of a stranger": stranger.issue("m", encipherment),
    "encipherment, of a stranger who sends the authority": withIssuers(
      stranger.issue("m", encipherment),
      root,
    ),
    "the authority's name, of a stranger": stranger.issue("ca", noKeyIds),
    "encipherment, expired": root.issue("m", encipherment, -1),
    "the authority's name, expired": root.issue("ca", noKeyIds, -1),
    "encipherment, of an authority for something else": withIssuers(
      limited.issue("m", encipherment),
      limited,
    ),
    "encipherment, of an authority for other names": withIssuers(named.issue("m", encipherment), named),
    "encipherment, of somebody who is no authority": (() => {
      const member = root.issue("member", localhost);
      const issued = makeAuthority(member);
      const pair = withIssuers(issued.issue("m", encipherment), issued);
      issued.close();
      return pair;
    })(),
    "encipherment, below an authority that has no others below it": withIssuers(
      tooLow.issue("m", encipherment),
      tooLow,
      short,
    ),
    "a condition that nobody knows": root.issue("m", `${encipherment}\n1.2.3.4=critical,ASN1:NULL`),
    usual: root.issue("usual", localhost),
  });
  writeFileSync(path("ca.crt"), root.ca);
  for (const authority of [root, stranger, limited, named, sameName, short, tooLow]) authority.close();
});
afterEach(async () => {
  refusals = [];
  await running?.close();
  running = undefined;
});

function tlsOf(pair: KeyPair, name: string): TlsConfig {
  writeFileSync(path(`${name}.crt`), pair.cert);
  writeFileSync(path(`${name}.key`), pair.key);
  const files = { certFile: path(`${name}.crt`), keyFile: path(`${name}.key`) };
  return { ...noTls, ...files, trustedCaFile: path("ca.crt"), clientCertAuth: true };
}

async function listen(pair: KeyPair): Promise<void> {
  const address = { url: "https://127.0.0.1:1", endpoint: "peer", alsoPlain: false } as const;
  const resolver = { reverse: async () => [], lookup: async () => [] };
  const tls = listenTls(tlsOf(pair, "server"), policy, address, { log, resolver });
  running = await startServer({ tls, endpoint: "peer" }, log);
}

const asMember = (pair: KeyPair): Promise<ClientTls> =>
  dialTls(tlsOf(pair, "client"), policy, silentLogger)("127.0.0.1");

/** Of the TypeScript client, etcdctl and quorate. */
const asClient = ({ cert, key }: KeyPair): ClientTls =>
  connectOptions(
    prepareTls({ caPem: readFileSync(path("ca.crt")), certPem: cert, keyPem: key }),
    "127.0.0.1",
  );

/** Resolves to the answer, or to the reason of the one who refused. */
async function call(tls: ClientTls): Promise<string> {
  try {
    const channel = await openChannel(`127.0.0.1:${running!.port}`, { tls });
    const answer = await channel.unary("/test.Test/Echo", Buffer.from("hello"), noDeadline);
    channel.close();
    return String(answer);
  } catch (error) {
    return (error as Error).message;
  }
}

describe.each([
  "usual",
  "only encipherment",
  "only nonRepudiation",
  "any extended usage",
  "encipherment, and both uses",
  "the authority's name",
  "the authority's name, and only encipherment",
  "an intermediate authority with the root's name",
])("a certificate with %s", (shown) => {
  test("is accepted from a client or member", async () => {
    await listen(pairs.usual!);
    expect(await call(await asMember(pairs[shown]!))).toBe("hello");
  });

  test("is accepted from a server", async () => {
    await listen(pairs[shown]!);
    expect(await call(await asMember(pairs.usual!))).toBe("hello");
    expect(await call(asClient(pairs.usual!))).toBe("hello");
  });
});

const unknown = "x509: certificate signed by unknown authority";
const expired = "x509: certificate has expired or is not yet valid";
const otherUse = "x509: certificate specifies an incompatible key usage";

describe.each([
  ["a use that is neither", "INVALID_PURPOSE", otherUse],
  ["encipherment, of a stranger", "UNABLE_TO_GET_ISSUER_CERT", unknown],
  ["encipherment, of a stranger who sends the authority", "UNABLE_TO_GET_ISSUER_CERT", unknown],
  ["the authority's name, of a stranger", "UNABLE_TO_GET_ISSUER_CERT", unknown],
  ["encipherment, expired", "CERT_HAS_EXPIRED", expired],
  ["the authority's name, expired", "CERT_HAS_EXPIRED", expired],
  ["encipherment, of an authority for something else", "INVALID_PURPOSE", otherUse],
  ["encipherment, of somebody who is no authority", "INVALID_CA", unknown],
  ["encipherment, of an authority for other names", "NAME_CONSTRAINTS", /name constraints/],
  ["encipherment, below an authority that has no others below it", "PATH_LENGTH_EXCEEDED", /path.length/i],
  ["a condition that nobody knows", "UNHANDLED_CRITICAL_EXTENSION", /unhandled.critical/i],
])("a certificate with %s", (shown, fault, reason) => {
  test("is refused by our own check alone", () => {
    const sent = readCertificates({ name: shown, bytes: pairs[shown]!.cert });
    const trusted = readCertificates(loadPem(path("ca.crt")));
    expect(chainFault(sent, trusted, "client")).toBe(fault);
    expect(chainFault(sent, trusted, "server")).toBe(fault);
  });

  test("is refused from a client or member", async () => {
    await listen(pairs.usual!);
    expect(await call(await asMember(pairs[shown]!))).not.toBe("hello");
    await expect.poll(() => refusals).toContainEqual(expect.stringMatching(reason));
  });

  test("is refused from a server", async () => {
    await listen(pairs[shown]!);
    for (const tls of [await asMember(pairs.usual!), asClient(pairs.usual!)]) {
      const answer = await call(tls);
      expect(answer).not.toBe("hello");
      expect(answer).toMatch(reason);
    }
  });
});

test("a certificate that our check cannot read stays refused, and ends no member", () => {
  const trusted = readCertificates(loadPem(path("ca.crt")));
  const [leaf] = readCertificates({ name: "leaf", bytes: pairs["only encipherment"]!.cert });
  // OpenSSL reads lengths that are not known in advance.
  const odd = Object.create(leaf!, { raw: { value: Buffer.of(0x30, 0x80) } }) as X509Certificate;
  expect(chainFault([leaf!], trusted, "client")).toBe(undefined);
  expect(chainFault([odd], trusted, "client")).toBe("MALFORMED_CERTIFICATE");
});

test("a member says at its start that others will refuse its certificate, and why", async () => {
  const warned: unknown[] = [];
  const address = { url: "https://127.0.0.1:1", endpoint: "peer", alsoPlain: false } as const;
  const resolver = { reverse: async () => [], lookup: async () => [] };
  const log: Logger = {
    ...silentLogger,
    warn: (_caller, text, fields) => warned.push([text, fields?.error]),
  };
  for (const shown of [
    "the authority's name, of a stranger",
    "a use that is neither",
    "the authority's name",
  ])
    listenTls(tlsOf(pairs[shown]!, "server"), policy, address, { log, resolver });
  const text = "other members may refuse the certificate of this member";
  expect(warned).toEqual([
    [text, unknown],
    [text, otherUse],
  ]);
});
