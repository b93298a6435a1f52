/** Which program each member runs, and which build of it. During an upgrade they differ. */
import { releaseText } from "../../../src/base/etcd/version.js";
import { fetchFromMember } from "../api/other-members.js";

/** A member can come back with another release. */
const keptMs = 30_000;
const answerMsMax = 2_000;

const known = new Map<string, { readonly atMs: number; readonly text: Promise<string | undefined> }>();

/** `endpoint`: empty for the member that served the page. Undefined if it does not answer. */
export function releaseOf(endpoint: string): Promise<string | undefined> {
  const before = known.get(endpoint);
  if (before !== undefined && Date.now() - before.atMs < keptMs) return before.text;
  const text = askRelease(endpoint);
  known.set(endpoint, { atMs: Date.now(), text });
  return text;
}

async function askRelease(endpoint: string): Promise<string | undefined> {
  const signal = AbortSignal.timeout(answerMsMax);
  try {
    const answer = await (endpoint === ""
      ? fetch("/version", { signal })
      : fetchFromMember(`${endpoint}/version`, {}, signal));
    const versions = (await answer.json()) as {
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
