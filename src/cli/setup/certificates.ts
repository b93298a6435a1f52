/** The two CAs of a cluster and the certificates that they sign. `issuance.ts` decides when. */
import { createPublicKey, generateKeyPairSync, type KeyObject, type X509Certificate } from "node:crypto";
import { assert } from "../../base/assert.js";
import { commonNameOf } from "../../http2/tls/certificate-name.js";
import { jsonLoginUnit } from "../../tls/json-login.js";
import { readCertificates, readKeyPair, readPrivateKey } from "../../tls/pem.js";
import {
  type Name,
  type Signer,
  writeCertificate,
  writeRevocationList,
} from "../../tls/write-certificate.js";
import { cliError, orFail } from "../failure.js";
import type { Draft } from "./draft.js";

const dayMs = 24 * 3_600_000;
const leafMs = 365 * dayMs;
const caMs = 10 * leafMs;
/** A yearly renewal then hands out the new certificate of the CA a year before the old one expires. */
const caRenewalMs = 2 * leafMs;
/** A certificate is valid at once on a host whose clock is behind. */
const backdatedMs = 3_600_000;

/** The names of their files. Whoever has a certificate of the second counts as a member. */
export const cas = ["ca", "peer-ca"] as const;
export type Ca = (typeof cas)[number];

export interface Leaf {
  /** The path without ".crt" or ".key". */
  readonly path: string;
  readonly ca: Ca;
  readonly commonName: string;
  readonly holder: "member" | "root" | "app";
  /** The addresses of a member. */
  readonly hosts: readonly string[];
  /** True if the certificate authenticates calls of the JSON API. */
  readonly isForJson: boolean;
}

/** Replaces any key. `clusterTag` makes the name unique: a browser that knows two clusters tells their CAs apart by it. */
export function addCa(draft: Draft, ca: Ca, clusterTag: string): void {
  draft.set(`${ca}.key`, newKey());
  const privateKey = privateKeyOf(draft, ca);
  signCa(draft, ca, { name: named(`quorate ${ca} ${clusterTag}`), privateKey, hash: "sha256" });
}

/** The name and the key stay, so old and new certificates verify with either certificate of the CA, until that expires. */
export function renewCa(draft: Draft, ca: Ca): void {
  const signer = signerOf(draft, ca);
  const old = certificateOf(draft, ca);
  if (Date.parse(old.validTo) < Date.now() + caRenewalMs || isEarly(old)) signCa(draft, ca, signer);
}

function signCa(draft: Draft, ca: Ca, signer: Signer): void {
  const certificate = writeCertificate(
    {
      subject: signer.name,
      publicKey: createPublicKey(signer.privateKey),
      ...validity(caMs),
      isCa: true,
      usages: ["keyCertSign", "cRLSign"],
      purposes: [],
      hosts: [],
    },
    signer,
  );
  draft.set(`${ca}.crt`, certificate.toString());
}

export function signLeaf(draft: Draft, leaf: Leaf, publicKey: KeyObject, signer: Signer): void {
  const { path, ca, commonName, holder, hosts, isForJson } = leaf;
  assert(ca === "ca" || holder === "member", "only a member has a certificate of the peers' CA");
  assert(!isForJson || commonName !== "root", "root's certificate logs no JSON call in");
  const certificate = writeCertificate(
    {
      subject: { ...named(commonName), unit: isForJson ? jsonLoginUnit : undefined },
      publicKey,
      ...validity(leafMs),
      isCa: false,
      usages: ["digitalSignature"],
      purposes: holder === "member" ? ["serverAuth", "clientAuth"] : ["clientAuth"],
      hosts,
    },
    signer,
  );
  draft.set(`${path}.crt`, certificate.toString());
}

/** False for a certificate that was issued within the last day. */
export function isOld(certificate: X509Certificate): boolean {
  return Date.parse(certificate.validTo) <= Date.now() + leafMs - dayMs || isEarly(certificate);
}

/** True if the certificate was issued while the clock was ahead. */
function isEarly({ validFrom }: X509Certificate): boolean {
  return Date.parse(validFrom) > Date.now();
}

export function newKey(): string {
  return generateKeyPairSync("ec", {
    namedCurve: "P-256",
    publicKeyEncoding: { type: "spki", format: "pem" },
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
  }).privateKey;
}

/** Returns a list in PEM, which revokes the signer's certificates with these hexadecimal serial numbers. */
export function revocationListOf(serials: readonly string[], signer: Signer): string {
  return writeRevocationList({ serials, ...validity(caMs) }, signer);
}

/** Errors: CliFailure. */
export function signerOf(draft: Draft, ca: Ca): Signer {
  const files = [draft.read(`${ca}.crt`), draft.read(`${ca}.key`)] as const;
  const { key } = orFail(() => readKeyPair(...files), cliError);
  return { name: named(ownCaName(draft, ca)), privateKey: key, hash: "sha256" };
}

/** Errors: CliFailure if the operator has put in a CA of their own. */
export function ownCaName(draft: Draft, ca: Ca): string {
  const name = commonNameOf(certificateOf(draft, ca)) ?? "";
  if (name.startsWith(`quorate ${ca} `)) return name;
  throw cliError(`${draft.pathOf(ca)}.crt is not the CA that "quorate setup cluster" has made`);
}

/** Errors: CliFailure. */
export function certificateOf(draft: Draft, path: string): X509Certificate {
  const file = draft.read(`${path}.crt`);
  return orFail(() => readCertificates(file)[0]!, cliError);
}

/** Errors: CliFailure. */
export function privateKeyOf(draft: Draft, path: string): KeyObject {
  const file = draft.read(`${path}.key`);
  return orFail(() => readPrivateKey(file), cliError);
}

/** Errors: CliFailure. */
export function expiryMs(draft: Draft, path: string): number {
  return Date.parse(certificateOf(draft, path).validTo);
}

export function named(value: string): Name {
  return { attribute: "commonName", value };
}

function validity(lifeMs: number) {
  return { notBefore: new Date(Date.now() - backdatedMs), notAfter: new Date(Date.now() + lifeMs) };
}
