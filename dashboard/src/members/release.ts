/** Which program each member runs, and which build of it. During an upgrade they differ. */
import { releaseText } from "../../../src/base/etcd/version.js";
import { answerMsMax } from "../api/other-members.js";
import { requestText } from "../api/requests.js";

/** A member can come back with another release. */
const keptMs = 30_000;

const known = new Map<string, { readonly atMs: number; readonly text: Promise<string | undefined> }>();

/** `endpoint`: undefined for the member that gets the page's calls. Returns undefined if it does not answer. */
export function releaseOf(id: string, endpoint: string | undefined): Promise<string | undefined> {
  const before = known.get(id);
  if (before !== undefined && Date.now() - before.atMs < keptMs) return before.text;
  const text = askRelease(endpoint);
  known.set(id, { atMs: Date.now(), text });
  return text;
}

async function askRelease(endpoint: string | undefined): Promise<string | undefined> {
  try {
    const versions = JSON.parse(await requestText("/version", { endpoint, timeoutMs: answerMsMax })) as {
      readonly etcdserver: string;
      readonly quorate?: string;
      readonly quoratecommit?: string;
    };
    const { etcdserver, quorate, quoratecommit } = versions;
    // A member of etcd.
    return quorate === undefined ? etcdserver : releaseText(quorate, quoratecommit);
  } catch {
    return undefined;
  }
}
