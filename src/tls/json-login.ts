/** The mark of a client certificate that logs JSON calls in. `setup app --json` writes it, and members read it. */
import type { X509Certificate } from "node:crypto";

/** An organizational unit in the subject, where each tool for certificates shows it. */
export const jsonLoginUnit = "quorate JSON login";

export function isForJsonLogin({ subject }: X509Certificate): boolean {
  // Node.js gives undefined for an empty subject, against its types. It escapes the line breaks in a value.
  return ((subject as string | undefined) ?? "").split("\n").includes(`OU=${jsonLoginUnit}`);
}
