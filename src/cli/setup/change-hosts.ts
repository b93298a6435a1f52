/**
 * Adds, replaces, moves and removes hosts. For the first three, the cluster is asked first, and files are written only if it agrees: it
 * refuses a change that could cost the quorum, or after which the new members could bootstrap a second cluster.
 */
import { quorumOf } from "../../base/quorum.js";
import { escapeControls } from "../../base/text/printed-text.js";
import type { Member, QuorateClient } from "../../client/index.js";
import { retryWhileLeaderIsNew } from "../../client/services/member-steps.js";
import type { CommandContext } from "../command.js";
import { badArguments, type CliFailure, cliError } from "../failure.js";
import { addLearner, asRoot } from "./as-root.js";
import { readPlan, save, saveHosts } from "./directory.js";
import type { Draft } from "./draft.js";
import { unknownMemberText } from "./history.js";
import { applySteps, departureSteps, removalSteps } from "./later-steps.js";
import { addFolders } from "./layout.js";
import { newHostSteps, sizeSteps } from "./next-steps.js";
import { checkPlan, folderOf, type Host, hostText, memberAt, type Plan, parseHost, urlOf } from "./plan.js";
import { noteHost, unreadRevocations } from "./revocations.js";
import { settingIn } from "./settings.js";

/** A cluster takes one learner at a time. `apply` adds the others, and so does this command when it is repeated. */
export async function addHosts(
  context: CommandContext,
  draft: Draft,
  texts: readonly string[],
): Promise<void> {
  const plan = readHosts(draft);
  let next = plan;
  const added = texts.map((text) => {
    const host = findHost(next.hosts, text) ?? findHost(next.leaving, text) ?? newHost(next, text);
    if (!next.hosts.includes(host)) next = withHosts(draft, next, [...next.hosts, host]);
    return host;
  });
  checkPlan(next);
  addFolders(draft, next, "none");
  const isExpected = await asRoot(context, { draft, plan }, async (client) => {
    const members = await membersOf(client, next);
    const missing = added.find((host) => memberAt(members, host) === undefined);
    if (missing === undefined) return true;
    const learners = members.filter(({ isLearner }) => isLearner);
    // After a mistyped address, the learner of the removed host stays until `apply`.
    if (added.length > 1 ? learners.length > 0 : next.leaving.some((host) => memberAt(learners, host)))
      return false;
    await retryWhileLeaderIsNew(() => addLearner(client, missing));
    return added.length === 1;
  });
  await save(draft, context);
  context.host.out(
    isExpected ? newHostSteps(draft, next, added.at(-1)!) + sizeSteps(next) : applySteps(draft, next, added),
  );
}

export async function replaceHost(
  context: CommandContext,
  draft: Draft,
  oldText: string,
  newText: string,
): Promise<void> {
  const plan = readHosts(draft);
  const [old, known] = [findHost(plan.hosts, oldText), findHost(plan.hosts, newText)];
  if (old === undefined && known !== undefined) {
    await saveHosts(context, draft, plan, { keepsLeaving: false });
    return context.host.out(
      `${oldText} is no host of the cluster any more.\n${newHostSteps(draft, plan, known)}`,
    );
  }
  if (old === undefined) throw noHost(plan, oldText);
  if (known !== undefined) {
    throw badArguments(
      `${newText} is a host of the cluster already. A new machine at that address only needs the folder ${draft.pathOf(folderOf(known))}`,
    );
  }
  // The list of the new member would have only itself.
  if (plan.hosts.length === 1) throw badArguments("the only host cannot be replaced; add two hosts first");
  const added = findHost(plan.leaving, newText) ?? newHost(plan, newText);
  checkPlan({ ...plan, hosts: [...plan.hosts, added] });
  const next = withHosts(
    draft,
    plan,
    plan.hosts.map((host) => (host === old ? added : host)),
  );
  addFolders(draft, next, "none");
  await asRoot(context, { draft, plan }, async (client) => {
    const members = await membersOf(client, { ...plan, hosts: [...plan.hosts, added] });
    if (memberAt(members, added) !== undefined) return;
    const id = memberAt(members, old)?.ID;
    // The operator may have removed a lost member already.
    if (id === undefined) await retryWhileLeaderIsNew(() => addLearner(client, added));
    else await retryWhileLeaderIsNew(() => client.cluster.memberReplace(id, [urlOf(added, "peer")]));
  });
  await saveHosts(context, draft, next, { keepsLeaving: false });
  context.host.out(
    `${newHostSteps(draft, next, added)}\nWhen ${added.name} votes, ${old.name} is removed. Then erase ${old.address}, because it still has the data.\n`,
  );
}

/** The member keeps its name, its ID and its data. */
export async function moveHost(
  context: CommandContext,
  draft: Draft,
  oldText: string,
  newText: string,
): Promise<void> {
  const plan = readHosts(draft);
  const [old, known] = [findHost(plan.hosts, oldText), findHost(plan.hosts, newText)];
  if (known !== undefined && (old ?? known) === known) {
    await saveHosts(context, draft, plan, { keepsLeaving: true });
    return context.host.out(`${known.name} has that address already.\n${applySteps(draft, plan, [])}`);
  }
  if (old === undefined) throw noHost(plan, oldText);
  const moved = parseHost(newText, old.name);
  if (moved.name !== old.name) throw badArguments("a member keeps its name when it moves");
  const others = plan.hosts.filter((host) => host !== old);
  if (plan.leaving.some(({ address }) => address === moved.address))
    throw badArguments(
      `${moved.address} is the address of a host that is still leaving; run "quorate setup apply" first`,
    );
  const next = { ...plan, hosts: plan.hosts.map((host) => (host === old ? moved : host)) };
  checkPlan(next);
  if (others.length < quorumOf(plan.hosts.length))
    throw badArguments(
      'the others would have no quorum while it moves; add hosts first, or use "quorate setup restore"',
    );
  const settings = `${folderOf(old)}/settings.env`;
  noteHost(draft, old);
  addFolders(draft, next, "none");
  if (draft.has(settings)) keepOwnSettings(draft, settings, `${folderOf(moved)}/settings.env`);
  await asRoot(context, { draft, plan }, async (client) => {
    const members = await membersOf(client, { ...plan, hosts: [...plan.hosts, moved] });
    const member = memberAt(members, old);
    if (member === undefined) return;
    const asked = others.map((host) => client.maintenance.status({ endpoint: urlOf(host, "client") }));
    const answering = (await Promise.allSettled(asked)).filter(
      (one) => one.status === "fulfilled" && one.value.leader !== 0n,
    );
    if (answering.length < quorumOf(members.filter(({ isLearner }) => !isLearner).length))
      throw cliError(`without ${old.name}, the members that answer have no quorum; see "quorate why"`);
    await client.cluster.memberUpdate(member.ID, [urlOf(moved, "peer")]);
  });
  await saveHosts(context, draft, next, { keepsLeaving: true });
  context.host.out(
    `The cluster expects ${moved.name} at ${urlOf(moved, "peer")}.\n${applySteps(draft, next, [])}`,
  );
}

/** Takes only the URLs from the new file, so that the operator's changes stay. */
function keepOwnSettings(draft: Draft, oldPath: string, newPath: string): void {
  const moved = draft.read(newPath).bytes.toString();
  const lines = draft.read(oldPath).bytes.toString();
  draft.set(
    newPath,
    lines.replace(/^(ETCD_(?:\w+_URLS|INITIAL_CLUSTER))=.*$/gm, (line, variable: string) => {
      const value = settingIn(moved, variable);
      return value === undefined ? line : `${variable}=${value}`;
    }),
  );
}

/** Removes hosts from the plan without calling the cluster. `apply` later stops their members, and then removes them. */
export async function removeHosts(
  context: CommandContext,
  draft: Draft,
  texts: readonly string[],
): Promise<void> {
  const plan = readHosts(draft);
  const removed = namedHosts(plan, texts);
  const next = withHosts(
    draft,
    plan,
    plan.hosts.filter((host) => !removed.includes(host)),
  );
  if (next.hosts.length === 0) throw badArguments("a cluster needs a host");
  await saveHosts(context, draft, next, { keepsLeaving: true });
  context.host.out(removalSteps(draft, next));
}

/** Ends a departure without `apply`. Revoking the certificate of a member could cost the quorum, so the cluster is asked first. */
export async function revokeHosts(
  context: CommandContext,
  draft: Draft,
  texts: readonly string[],
): Promise<void> {
  const plan = readHosts(draft);
  const named = namedHosts(plan, texts);
  const staying = named.find((host) => plan.hosts.includes(host));
  if (staying !== undefined)
    throw badArguments(`${staying.name} is a host of the cluster; first run this command without --revoke`);
  const members = await asRoot(context, { draft, plan }, (client) => membersOf(client, plan));
  const member = named.find((host) => memberAt(members, host) !== undefined);
  if (member !== undefined)
    throw cliError(
      `${member.name} is still a member; wait until its successor votes, or stop it and run "quorate member remove ${member.name}"`,
    );
  const next = { ...plan, leaving: plan.leaving.filter((host) => !named.includes(host)) };
  // The plan will no longer lead to their folders.
  for (const host of named) noteHost(draft, host);
  addFolders(draft, next, "none");
  for (const host of next.hosts) {
    const texts = ["settings.env", "members.env"].map(
      (name) => draft.read(`${folderOf(host)}/${name}`).bytes,
    );
    const objection = unreadRevocations(draft, settingIn(texts.join("\n"), "ETCD_PEER_CRL_FILE"));
    if (objection !== undefined) throw cliError(objection);
  }
  await saveHosts(context, draft, next, { keepsLeaving: true });
  context.host.out(departureSteps(draft, next));
}

function namedHosts(plan: Plan, texts: readonly string[]): readonly Host[] {
  return texts.map((text) => {
    const host = findHost([...plan.hosts, ...plan.leaving], text);
    if (host === undefined) throw noHost(plan, text);
    return host;
  });
}

/** The hosts that are none any more are leaving. Errors: CliFailure. */
export function withHosts(draft: Draft, plan: Plan, hosts: readonly Host[]): Plan {
  const leaving = [...plan.leaving, ...plan.hosts].filter((old) => {
    const host = hosts.find((one) => folderOf(one) === folderOf(old));
    // Its folder has the name.
    if (host !== undefined && host.name !== old.name && draft.has(folderOf(old)))
      throw badArguments(`the member at ${old.address} keeps its name, ${old.name}`);
    return host === undefined;
  });
  return { ...plan, hosts, leaving };
}

/** Errors: CliFailure. */
export function readHosts(draft: Draft): Plan {
  const plan = readPlan(draft);
  if (plan.isCompose) throw cliError("a Compose project has only one host");
  return plan;
}

function noHost({ hosts }: Plan, text: string): CliFailure {
  return badArguments(`${text} is no host of the cluster, which has ${hosts.map(hostText).join(" ")}`);
}

/** Finds a host by its member's name or by its address. */
export function findHost(hosts: readonly Host[], text: string): Host | undefined {
  const isAt = (host: Host): boolean => hostText(parseHost(text, host.name)) === hostText(host);
  return hosts.find(({ name }) => name === text) ?? hosts.find(isAt);
}

/** A name of its own, because the member that it replaces is still there when it joins. */
function newHost({ hosts, leaving }: Plan, text: string): Host {
  return parseHost(text, nextName([...hosts, ...leaving]));
}

export function nextName(hosts: readonly Host[]): string {
  const numbers = hosts.map(({ name }) => Number(/^m(\d{1,9})$/.exec(name)?.[1] ?? 0));
  return `m${Math.max(hosts.length, ...numbers) + 1}`;
}

/** Errors: CliFailure if the cluster has a voter that `plan` lacks. */
async function membersOf(client: QuorateClient, { hosts, leaving }: Plan): Promise<readonly Member[]> {
  const { members } = await client.cluster.memberList();
  const voters = members.filter(({ isLearner }) => !isLearner);
  const unknown = unknownMemberText(voters, [...hosts, ...leaving]);
  if (unknown !== undefined) throw cliError(escapeControls(unknown));
  return members;
}
