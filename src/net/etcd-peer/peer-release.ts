/**
 * Tells the operator who has skipped a release in a rolling upgrade. Releases 0.4 to 0.7 have the same feature version, and do not name
 * themselves when a link opens. Only /version on their peer port tells them apart.
 */
import { oldestPeerRelease } from "../../base/etcd/version.js";
import { limits } from "../../base/limits.js";
import type { Logger } from "../../base/logger.js";
import { tooOldText } from "../peer/peer-check.js";
import { exchange, type OpenRequest } from "./exchange.js";
import { etcdPaths } from "./protocol.js";

/** Logs an error if the member of quorate at `url` is too old. `named`: its release, if it has said it. Never rejects. */
export async function checkPeerRelease(
  url: string,
  named: string | undefined,
  { open, logger }: { readonly open: OpenRequest; readonly logger: Logger },
): Promise<void> {
  // The next link asks again.
  const release = named ?? (await askRelease(open, url).catch(() => undefined));
  if (release === undefined || release.localeCompare(oldestPeerRelease, "en", { numeric: true }) >= 0) return;
  logger.error("transport/peer", tooOldText("a peer"), { url, "peer-release": release });
}

async function askRelease(open: OpenRequest, url: string): Promise<string | undefined> {
  const { body } = await exchange(open, url, {
    method: "GET",
    path: etcdPaths.version,
    headers: {},
    body: new Uint8Array(0),
    timeoutMs: limits.peerAnswerMsMax,
  });
  const { quorate } = JSON.parse(body.toString()) as { readonly quorate?: unknown };
  return typeof quorate === "string" ? quorate : undefined;
}
