/**
 * Records the certificates of applications and hosts, because a renewal replaces one that stays valid, and revokes them. One file has the
 * lists of both CAs. Each member has it from its first start, so that no revocation needs a restart.
 */
import { createPrivateKey, type X509Certificate } from "node:crypto";
import { basename } from "node:path";
import { assert } from "../../base/assert.js";
import { commonNameOf, isValidForHost } from "../../http2/tls/certificate-name.js";
import { parseRevocationLists } from "../../server/tls/revocation-list.js";
import { hasIssued } from "../../tls/certificate-chain.js";
import { CliFailure, cliError } from "../failure.js";
import { cas, certificateOf, type Leaf, named, newKey, revocationListOf, signerOf } from "./certificates.js";
import type { Draft } from "./draft.js";
import { folderOf, type Host, type Plan } from "./plan.js";
import { installedFolder, revocationFile } from "./settings.js";

/** Has a file for each folder that `hosts` has had, with a line "SERIAL ISSUER" for each certificate. */
const hostRecords = "host-serials";
const recordLine = /^([\dA-F]+) (quorate (?:peer-)?ca \w+)$/;

export function noteSerial(draft: Draft, { path, commonName }: Pick<Leaf, "path" | "commonName">): void {
  if (!draft.has(`${path}.crt`) || !draft.has("ca.crt")) return;
  const certificate = certificateOf(draft, path);
  if (commonNameOf(certificate) !== commonName || !hasIssued(certificateOf(draft, "ca"), certificate)) return;
  addLine(draft, `serials/${commonName}`, certificate.serialNumber);
}

export function revokeUser(draft: Draft, plan: Plan, user: string): void {
  const serials = linesOf(draft, `serials/${user}`).filter((line) => /^[\dA-F]+$/.test(line));
  addRevocationFile(draft, plan);
  if (serials.length > 0) append(draft, revocationListOf(serials, signerOf(draft, "ca")));
}

export function noteHost(draft: Draft, host: Host): void {
  noteFolder(draft, folderOf(host), basename(folderOf(host)));
}

/** Leaves out what cannot be read, which must not keep a host from leaving, and the certificates of the operator's own CA. */
function noteFolder(draft: Draft, folder: string, record: string): void {
  for (const pair of ["server", "peer"]) {
    const certificate = unlessFailure(() => certificateOf(draft, `${folder}/${pair}`));
    // A folder under another name is a copy, and its certificate may be in use.
    if (!certificate || !isValidForHost(certificate, record.replace(/_\d+$/, ""), "etcd")) continue;
    const line = `${certificate.serialNumber} ${certificate.issuer.replace("CN=", "")}`;
    if (recordLine.test(line)) addLine(draft, `${hostRecords}/${record}`, line);
  }
}

/** Revokes the certificates of each address that the plan no longer has. A leaving host keeps its own, because it may still vote. */
export function revokeFormerHosts(draft: Draft, plan: Plan): void {
  const kept = [...plan.hosts, ...plan.leaving];
  for (const host of kept) noteHost(draft, host);
  // Up to 0.7.0, these folders were the only record.
  for (const name of draft.list("replaced")) {
    const former = name.replace(/-\d+$/, "");
    const isApp = draft.has(`serials/${former}`);
    if (!isApp && draft.isFolder(`replaced/${name}`)) noteFolder(draft, `replaced/${name}`, former);
  }
  addRevocationFile(draft, plan);
  const linesIn = (record: string) => linesOf(draft, `${hostRecords}/${record}`);
  const inUse = new Set(kept.flatMap((host) => linesIn(basename(folderOf(host)))));
  const revoked = revokedIn(draft);
  const due = new Map<string, string[]>();
  for (const line of draft.filesIn(hostRecords).flatMap(linesIn)) {
    const [, serial, issuer] = recordLine.exec(line) ?? [];
    if (serial === undefined || inUse.has(line) || revoked.has(numberOf(serial))) continue;
    due.getOrInsert(issuer!, []).push(serial);
  }
  for (const [issuer, serials] of due) append(draft, listOf(draft, issuer, serials));
  const after = revokedIn(draft);
  assert(
    [...revoked.keys(), ...[...due.values()].flat().map(numberOf)].every((serial) => after.has(serial)),
    "members read every revocation",
  );
}

/** A member reads only one file. `peerList` is its ETCD_PEER_CRL_FILE. Returns a sentence if it would admit a former host. */
export function unreadRevocations(draft: Draft, peerList: string | undefined): string | undefined {
  const installed = `${installedFolder}/${revocationFile}`;
  if (peerList === installed) return undefined;
  const revoked = revokedIn(draft);
  const lines = draft.filesIn(hostRecords).flatMap((record) => linesOf(draft, `${hostRecords}/${record}`));
  const serials = lines.flatMap((line) => recordLine.exec(line)?.[1] ?? []);
  if (!serials.some((serial) => revoked.has(numberOf(serial)))) return undefined;
  return (
    `ETCD_PEER_CRL_FILE does not name ${installed}, so former hosts could still pose as members. ` +
    `Append your own list to ${draft.pathOf(revocationFile)}, in PEM, and remove your setting`
  );
}

/** `setup` draws 126 bits for a serial number, so the issuer does not matter here. */
export function isRevoked(draft: Draft, { serialNumber }: X509Certificate): boolean {
  return /^[\dA-F]+$/.test(serialNumber) && revokedIn(draft).has(numberOf(serialNumber));
}

function numberOf(serial: string): bigint {
  return BigInt(`0x${serial}`);
}

/** Members check no signature of a list. So a host is revoked also if the key of its CA is kept elsewhere, or has been rotated away. */
function listOf(draft: Draft, issuer: string, serials: readonly string[]): string {
  const signers = cas.map((ca) => unlessFailure(() => signerOf(draft, ca)));
  const signer = signers.find((one) => one?.name.value === issuer);
  return revocationListOf(
    serials,
    signer ?? { name: named(issuer), privateKey: createPrivateKey(newKey()), hash: "sha256" },
  );
}

/** An empty list in place of a lost original would admit the revoked keys again. */
function addRevocationFile(draft: Draft, { hosts, leaving }: Plan): void {
  if (draft.has(revocationFile)) return;
  const copies = [...hosts, ...leaving].map((host) => `${folderOf(host)}/${revocationFile}`);
  const copy = copies.find((path) => draft.has(path));
  draft.set(revocationFile, copy ? draft.read(copy).bytes : listOf(draft, "quorate setup", []));
}

function append(draft: Draft, list: string): void {
  const { name, bytes } = draft.read(revocationFile);
  // Members would read only the new list.
  if (!bytes.includes("-----BEGIN X509 CRL-----"))
    throw cliError(`${name} is not in PEM; convert it with "openssl crl -inform DER"`);
  draft.set(revocationFile, `${bytes.toString().trimEnd()}\n${list}`);
}

/** Errors: CliFailure. */
function revokedIn(draft: Draft): ReadonlyMap<bigint, unknown> {
  const { name, bytes } = draft.read(revocationFile);
  try {
    return parseRevocationLists(bytes).revokers;
  } catch (error) {
    throw cliError(
      `${name}: ${(error as Error).message}; replace it with its copy from the folder of a host`,
    );
  }
}

function linesOf(draft: Draft, path: string): readonly string[] {
  return draft.has(path) ? (draft.read(path).bytes.toString().match(/.+/g) ?? []) : [];
}

function addLine(draft: Draft, path: string, line: string): void {
  draft.set(path, `${[...new Set([...linesOf(draft, path), line])].join("\n")}\n`);
}

function unlessFailure<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof CliFailure) return undefined;
    throw error;
  }
}
