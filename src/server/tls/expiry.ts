/**
 * When somebody must be told that a certificate ends. `quorate why`, the dashboard and the alert all use the time that is decided here.
 *
 * | Certificate                                 | Is due                                            |
 * |---------------------------------------------|---------------------------------------------------|
 * | one year                                    | 30 days before its end                            |
 * | a CA of ten years                           | 90 days before its end                            |
 * | 24 hours, which its issuer renews after 16  | after 18 hours, so only if that renewal has failed |
 * | a CA beside its successor in a bundle       | only if a certificate that outlives it needs it   |
 */
import type { X509Certificate } from "node:crypto";
import { oncePerObject } from "../../base/collections/once-per-object.js";
import { hasIssued } from "../../tls/certificate-chain.js";
import type { CertificateFile } from "./certificate-files.js";

const dayMs = 24 * 3_600_000;
const noticeMs = 30 * dayMs;
/** A new CA must reach every client too. */
const caNoticeMs = 90 * dayMs;
/** cert-manager renews with a third of the lifetime left, and SPIRE with half of it. */
const noticeShare = 1 / 4;

/** The fields that are compared often. Node.js formats them again at each access. */
interface DatedCertificate {
  readonly x509: X509Certificate;
  readonly subject: string;
  readonly issuer: string;
  readonly startMs: number;
  readonly endMs: number;
}

/** A certificate, followed by its issuers. */
export type Chain = readonly DatedCertificate[];

export const datedCertificate = oncePerObject((x509: X509Certificate): DatedCertificate => {
  // Node.js gives undefined for an empty name, against its types.
  const { subject = "", issuer = "", validFrom, validTo } = x509;
  return { x509, subject, issuer, startMs: Date.parse(validFrom), endMs: Date.parse(validTo) };
});

export function dueMs(certificate: DatedCertificate, isCa: boolean): number {
  return certificate.endMs - Math.min(isCa ? caNoticeMs : noticeMs, noticeShare * lifeMs(certificate));
}

/** True if its lifetime shortens the notice. A program most likely renews such a certificate. */
export function isShortLived(certificate: DatedCertificate): boolean {
  return noticeShare * lifeMs(certificate) < noticeMs;
}

/** True if the usual notice would begin before the certificate does. */
export function livesWithinNotice(certificate: DatedCertificate): boolean {
  return lifeMs(certificate) <= noticeMs;
}

function lifeMs({ startMs, endMs }: DatedCertificate): number {
  return endMs - startMs;
}

interface JudgedCertificate {
  readonly file: CertificateFile;
  readonly certificate: DatedCertificate;
  readonly isCa: boolean;
  /** False if nothing stops working at its end. */
  readonly isNeeded: boolean;
}

/** Each certificate of `files`. `connected`: the chains of the clients, the oldest first. */
export function judgeCertificates(
  files: readonly CertificateFile[],
  connected: readonly Chain[],
): readonly JudgedCertificate[] {
  const own = files
    .filter(({ kind }) => kind !== "bundle")
    .map(({ certificates }) => certificates.map(datedCertificate));
  const trusted = files.flatMap(({ kind, certificates }) =>
    kind === "bundle" ? certificates.map(datedCertificate) : [],
  );
  const chains = [...own, ...oldestOfEachIssuer(connected)];
  return files.flatMap((file) => {
    const all = file.certificates.map(datedCertificate);
    return all.map((certificate, at): JudgedCertificate => {
      if (file.kind === "bundle")
        return { file, certificate, isCa: true, isNeeded: isNeededCa(certificate, all, chains) };
      return {
        file,
        certificate,
        isCa: at > 0,
        isNeeded: at === 0 || isNeededIssuer(certificate, all, trusted),
      };
    });
  });
}

/** Checking the signatures of thousands of clients would block the member. The oldest certificate is the likeliest to need an old CA. */
function oldestOfEachIssuer(chains: readonly Chain[]): readonly Chain[] {
  return [...new Map(chains.toReversed().map((chain) => [chain.at(-1)!.issuer, chain])).values()];
}

/** Without a successor, a CA counts as needed: its clients need not be connected now. */
function isNeededCa(
  ca: DatedCertificate,
  bundle: readonly DatedCertificate[],
  chains: readonly Chain[],
): boolean {
  const later = bundle.filter(({ endMs }) => endMs > ca.endMs);
  const succeeds = (other: DatedCertificate): boolean =>
    other.subject === ca.subject ||
    (other.startMs >= ca.startMs && other.subject !== ca.issuer && other.issuer !== ca.subject);
  if (!later.some(succeeds)) return true;
  const verifies = (one: DatedCertificate, chain: Chain): boolean =>
    chain.some(({ issuer, x509 }) => issuer === one.subject && hasIssued(one.x509, x509));
  return chains.some(
    (chain) =>
      chain[0]!.endMs > ca.endMs && verifies(ca, chain) && !later.some((one) => verifies(one, chain)),
  );
}

function isNeededIssuer(
  issuer: DatedCertificate,
  chain: Chain,
  trusted: readonly DatedCertificate[],
): boolean {
  // The next certificate comes with the next issuer.
  if (isShortLived(issuer) && issuer.endMs >= chain[0]!.endMs) return false;
  // A verifier prefers its own copy of a CA to the one that is sent.
  return ![...chain, ...trusted].some(
    ({ subject, endMs, x509 }) =>
      subject === issuer.subject && endMs > issuer.endMs && x509.publicKey.equals(issuer.x509.publicKey),
  );
}
