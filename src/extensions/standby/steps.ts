/** Proposes the log entries that change the replication role. */
import { refusalError } from "../../base/etcd/errors.js";
import { RequestField } from "../../core/apply/raft-request.js";
import type { Caller } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import { commonPosition } from "../../core/timelines/timelines.js";
import { PlaceEntry, SiteEntry, StandbyEntry, type StoreHistory } from "../../gen/quorate.js";
import type { Member } from "../../member/contract.js";
import { standbyLimits } from "./limits.js";

export type StandbyStep = NonNullable<StandbyEntry["step"]>;
type RoleStep = NonNullable<PlaceEntry["step"]>;

/** Errors: as of `Requests.propose`. */
export async function writeStep(member: Member, step: StandbyStep, caller: Caller): Promise<void> {
  await member.requests.propose(RequestField.Standby, StandbyEntry.encode({ step }).finish(), caller);
}

/** Works like `writeStep`, for entries of feature version 3. */
export async function writeRoleStep(member: Member, step: RoleStep, caller: Caller): Promise<void> {
  await member.requests.propose(RequestField.Place, PlaceEntry.encode({ step }).finish(), caller);
}

/** Works like `writeStep`, for entries of feature version 4. */
export async function writeSite(
  member: Member,
  step: NonNullable<SiteEntry["step"]>,
  caller: Caller,
): Promise<void> {
  await member.requests.propose(RequestField.Site, SiteEntry.encode({ step }).finish(), caller);
}

interface FollowedPrimary {
  readonly endpoints: readonly string[];
  /** Its timelines; undefined for a new standby without any data. */
  readonly theirs?: readonly StoreHistory[];
  /** Its current timeline, if an operator gives up writes for it. */
  readonly chosenTimeline?: string | undefined;
}

/** Makes this cluster follow another one. Errors: as of `writeRoleStep`. */
export async function beginToFollow(
  { member, clock }: { readonly member: Member; readonly clock: Clock },
  { endpoints, theirs, chosenTimeline }: FollowedPrimary,
  caller: Caller,
): Promise<void> {
  const own = member.timelines.history;
  const common = theirs && commonPosition(own, theirs);
  const ends = [...own.timelines, ...(theirs ?? [])].filter(({ id }) => id === common?.timeline);
  // It has nothing that was written there since the two parted. The age of its data begins with that.
  const partedMs = Math.min(clock.nowMs(), ...ends.flatMap(({ endedMs }) => Number(endedMs) || []));
  const value = {
    endpoints: [...endpoints],
    atMs: BigInt(partedMs),
    isNew: theirs === undefined,
    chosenTimeline,
  };
  await writeRoleStep(member, { $case: "followBegun", value }, caller);
}

/** Where clients, and the other cluster, find this one. */
export function clientUrlsOf({ cluster }: Member): string[] {
  return cluster.members().flatMap(({ clientUrls }) => clientUrls);
}

/** False for the directory or bucket that a standby may follow instead of a cluster. */
export function isUrl(name: string): boolean {
  return name.includes("://") ? !/^s3:/i.test(name) : !name.includes("/");
}

/** Limits the length of the URL lists in a request of the Standby service, where every list of strings holds URLs. Errors: InvalidArgument. */
export function checkUrlLists(request: unknown): void {
  if (typeof request !== "object" || request === null || request instanceof Uint8Array) return;
  const { urlsCharactersMax } = standbyLimits;
  if (!Array.isArray(request) || typeof request[0] !== "string")
    Object.values(request).forEach(checkUrlLists);
  else if (request.join().length > urlsCharactersMax)
    throw refusalError(
      "InvalidArgument",
      `the URLs of a site have more than ${urlsCharactersMax} characters`,
    );
}
