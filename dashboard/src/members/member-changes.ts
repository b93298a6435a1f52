/** Changes of the members. The leader checks each as for the commands `quorate member …`. */
import { retryWhileLeaderIsNew, startSettings } from "../../../src/client/services/member-steps.js";
import type { ClusterView, MemberView } from "../../../src/diagnosis/cluster-view.js";
import type { SharedFlags } from "../../../src/gen/trouble.js";
import { call } from "../api/gateway.js";

interface ChangedMembers {
  readonly member?: { readonly ID: string };
  readonly members: readonly {
    readonly ID: string;
    readonly name?: string;
    readonly peerURLs?: readonly string[];
  }[];
  readonly sharedFlags?: SharedFlags;
}

/** Environment variables for the process of a new member. */
export type StartSettings = ReturnType<typeof startSettings>;

export interface NewMember {
  readonly name: string;
  /** Comma-separated peer URLs. */
  readonly peerUrls: string;
}

/** Adds a learner. With `votes` it becomes a voting member as soon as it has all data. Errors: GatewayError. */
export async function addMember(
  added: NewMember,
  { votes }: { readonly votes: boolean },
): Promise<StartSettings> {
  const path = votes ? "cluster/member/add-planned" : "cluster/member/add";
  const request = { peerURLs: urlsOf(added), isLearner: true };
  return settingsOf(await retryWhileLeaderIsNew(() => call<ChangedMembers>(path, request)), added);
}

/** Adds a learner that takes the vote of `old` when it has all data. Errors: GatewayError. */
export async function replaceMember(old: MemberView, added: NewMember): Promise<StartSettings> {
  const request = { ID: old.id, peerURLs: urlsOf(added) };
  return settingsOf(
    await retryWhileLeaderIsNew(() => call<ChangedMembers>("cluster/member/replace", request)),
    added,
  );
}

export async function promoteMember({ id }: MemberView): Promise<void> {
  await retryWhileLeaderIsNew(() => call("cluster/member/promote", { ID: id }));
}

/** Both end the member, so another one is asked. Errors: GatewayError. */
export async function removeMember(member: MemberView, cluster: ClusterView): Promise<void> {
  await retryWhileLeaderIsNew(() =>
    call("cluster/member/remove", { ID: member.id }, otherThan(member, cluster)),
  );
}

export async function repairMember(member: MemberView, cluster: ClusterView): Promise<void> {
  await retryWhileLeaderIsNew(() =>
    call("cluster/member/repair", { ID: member.id }, otherThan(member, cluster)),
  );
}

function otherThan(member: MemberView, { members }: ClusterView): { readonly endpoint?: string | undefined } {
  const other = members.find(({ id, status }) => id !== member.id && status !== undefined);
  return { endpoint: other?.urls[0] };
}

function urlsOf({ peerUrls }: NewMember): readonly string[] {
  return peerUrls.split(",").map((url) => url.trim());
}

function settingsOf(
  { member, members, sharedFlags }: ChangedMembers,
  { name, peerUrls }: NewMember,
): StartSettings {
  const listed = members.map((one) => ({ name: "", peerURLs: [], ...one }));
  return startSettings({ member: member?.ID, members: listed, sharedFlags }, name, peerUrls);
}
