/**
 * A member whose flags name none of its stored peer URLs cannot be rebuilt: its empty process asks to join with other URLs, and the leader
 * answers that its name is taken. That is the state after all members have got new addresses, where no quorum can run `member update`.
 */
import { memberArgument, shell } from "../../base/text/printed-text.js";
import { isSameProcess, type ProcessIdentity } from "../../core/identity/origin.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import type { SelfManagedPort } from "../../core/ports/self-managed.js";
import type { Blocker } from "../../core/self-managed/blockers.js";

type Port = Pick<SelfManagedPort, "ownUrls" | "isOwnUrl" | "originAt">;

/** `own`: the record of this member. */
export function storedUrlBlocker({ id, name, peerUrls }: MemberRecord, port: Port): Blocker | undefined {
  if (peerUrls.some(port.isOwnUrl)) return undefined;
  return {
    cause: "flags",
    reason: `the flags of ${name} lack its stored peer URL ${peerUrls.join()}`,
    advice: shell`Restart it with that URL in its flags, or store the one that they have: quorate member update ${memberArgument(name, id)} --peer-urls=${port.ownUrls.join()}`,
  };
}

/**
 * The peer URLs with which `member force` replaces the stored ones; undefined if those stay. They stay if the flags name one, or if one leads
 * to this process, as through a proxy after `member update`. They also stay unless all new ones are shown to lead here.
 */
export async function urlsAfterMove(
  stored: readonly string[],
  own: ProcessIdentity,
  port: Port,
): Promise<readonly string[] | undefined> {
  if (stored.some(port.isOwnUrl)) return undefined;
  const leadHere = (urls: readonly string[]): Promise<boolean[]> =>
    Promise.all(urls.map(async (url) => isSameProcess(await port.originAt(url), own)));
  const [old, flagged] = await Promise.all([leadHere(stored), leadHere(port.ownUrls)]);
  return old.includes(true) || flagged.includes(false) ? undefined : port.ownUrls;
}
