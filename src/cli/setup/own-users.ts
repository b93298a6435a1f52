/** A standby has the users of its primary. It refuses to change them, or with --standby-forward changes them there. */
import type { QuorateClient } from "../../client/index.js";
import { cliError } from "../failure.js";

/** False for a standby, and for a former primary. */
export async function hasOwnUsers({ standby }: QuorateClient): Promise<boolean> {
  return (await standby.status()).role === "active";
}

/** `remedy`: what to do at the primary. Errors: CliFailure. */
export async function requireOwnUsers(client: QuorateClient, remedy: string): Promise<void> {
  if (await hasOwnUsers(client)) return;
  throw cliError(`this cluster is a standby, and has its primary's users; ${remedy}`);
}
