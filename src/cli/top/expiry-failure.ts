/** What `why` says if no member answers it, and the date of a certificate is the reason. */
import { readCertificates } from "../../base/certificates/pem.js";
import { chainError } from "../../base/certificates/tls-error.js";
import { endText, renewalAdvice } from "../../diagnosis/certificate-problems.js";
import { CliFailure, ExitCode, failureText } from "../failure.js";
import type { Session } from "../session.js";

/** Undefined if `error` has another reason. A member does not tell a client why it refuses its certificate. */
export function expiryFailure(error: unknown, { tls }: Pick<Session, "tls">): CliFailure | undefined {
  const said = failureText(error);
  const reasons = ownExpiry(tls?.certPem);
  if (said.includes(chainError("CERT_HAS_EXPIRED").message))
    reasons.push("The member's certificate or its CA has expired, unless the clock of this host is wrong");
  if (reasons.length === 0) return undefined;
  const exitCode = error instanceof CliFailure ? error.exitCode : ExitCode.Error;
  return new CliFailure(exitCode, [said, ...reasons, renewalAdvice].join(". "));
}

function ownExpiry(pem: string | Uint8Array | undefined): string[] {
  if (pem === undefined) return [];
  const ends = readCertificates({ name: "cert", bytes: Buffer.from(pem) }).map(({ validTo }) =>
    Date.parse(validTo),
  );
  const endMs = Math.min(...ends);
  const leftMs = endMs - Date.now();
  return leftMs < 0 ? [`The client certificate of this command ${endText({ endMs, leftMs })}`] : [];
}
