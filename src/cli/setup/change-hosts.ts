/**
 * Adds and replaces hosts. The cluster is asked first, and files are written only if it agrees: it refuses a change that could cost the
 * quorum, or after which the new members could bootstrap a second cluster.
 */
import type { Member, QuorateClient } from "../../client/index.js";
import { patiently } from "../../client/services/member-steps.js";
import { makeDirectory, renameDurably } from "../../storage/directory.js";
import type { CommandContext } from "../command.js";
import { badArguments, CliFailure, ExitCode } from "../failure.js";
import { asRoot } from "./as-root.js";
import { readPlan, save } from "./directory.js";
import type { Draft } from "./draft.js";
import { addFolders } from "./layout.js";
import { newHostSteps, sizeSteps } from "./next-steps.js";
import { checkPlan, folderOf, type Host, hostText, type Plan, parseHost, urlOf } from "./plan.js";

export async function addHost(context: CommandContext, draft: Draft, text: string): Promise<void> {
  const plan = readHosts(draft);
  const known = findHost(plan, text);
  const added = known ?? newHost(plan, text);
  const next = known === undefined ? { ...plan, hosts: [...plan.hosts, added] } : plan;
  checkPlan(next);
  addFolders(draft, next, "none");
  await asRoot(context, { draft, plan }, async (client) => {
    if (memberAt(await membersOf(client), added) !== undefined) return;
    await patiently(() =>
      client.cluster.memberAdd([urlOf(added, "peer")], { learner: true, autoPromote: true }),
    );
  });
  await save(draft, context);
  context.host.out(newHostSteps(draft, next, added) + sizeSteps(next));
}

export async function replaceHost(
  context: CommandContext,
  draft: Draft,
  oldText: string,
  newText: string,
): Promise<void> {
  const plan = readHosts(draft);
  const [old, known] = [findHost(plan, oldText), findHost(plan, newText)];
  if (old === undefined && known !== undefined) {
    addFolders(draft, plan, "none");
    await save(draft, context);
    await setAside(draft, plan);
    return context.host.out(
      `${oldText} is no host of the cluster any more.\n${newHostSteps(draft, plan, known)}`,
    );
  }
  if (old === undefined)
    throw badArguments(
      `${oldText} is no host of the cluster, which has ${plan.hosts.map(hostText).join(" ")}`,
    );
  if (known !== undefined) {
    throw badArguments(
      `${newText} is a host of the cluster already. A new machine at that address only needs the folder ${draft.pathOf(folderOf(known))}`,
    );
  }
  // The list of the new member would have only itself.
  if (plan.hosts.length === 1) throw badArguments("the only host cannot be replaced; add two hosts first");
  const added = newHost(plan, newText);
  checkPlan({ ...plan, hosts: [...plan.hosts, added] });
  const next = { ...plan, hosts: plan.hosts.map((host) => (host === old ? added : host)) };
  addFolders(draft, next, "none");
  await asRoot(context, { draft, plan }, async (client) => {
    const members = await membersOf(client);
    if (memberAt(members, added) !== undefined) return;
    const [id, urls] = [memberAt(members, old)?.ID, [urlOf(added, "peer")]];
    // The operator may have removed a lost member already.
    await patiently(() =>
      id === undefined
        ? client.cluster.memberAdd(urls, { learner: true, autoPromote: true })
        : client.cluster.memberReplace(id, urls),
    );
  });
  await save(draft, context);
  await setAside(draft, next);
  context.host.out(
    `${newHostSteps(draft, next, added)}\nWhen ${added.name} votes, ${old.name} is removed. Then stop its service, and erase ` +
      `/etc/quorate, /var/lib/quorate and the copied folder on ${old.address}, because its keys stay valid.\n`,
  );
}

function readHosts(draft: Draft): Plan {
  const plan = readPlan(draft);
  if (plan.isCompose) throw new CliFailure(ExitCode.Error, "a Compose project has only one host");
  return plan;
}

/** By the name of its member, or by its address. */
function findHost({ hosts }: Plan, text: string): Host | undefined {
  const isAt = (host: Host): boolean => hostText(parseHost(text, host.name)) === hostText(host);
  return hosts.find(({ name }) => name === text) ?? hosts.find(isAt);
}

/** A name of its own, because the member that it replaces is still there when it joins. */
function newHost({ hosts }: Plan, text: string): Host {
  const numbers = hosts.map(({ name }) => Number(/^m(\d{1,9})$/.exec(name)?.[1] ?? 0));
  return parseHost(text, `m${Math.max(hosts.length, ...numbers) + 1}`);
}

async function membersOf(client: QuorateClient): Promise<readonly Member[]> {
  return (await client.cluster.memberList()).members;
}

function memberAt(members: readonly Member[], host: Host): Member | undefined {
  return members.find(({ peerURLs }) => peerURLs.includes(urlOf(host, "peer")));
}

/** Moves the folders of former hosts to replaced/, so that nobody installs them, and a later host at that address gets new keys. */
async function setAside(draft: Draft, { hosts }: Plan): Promise<void> {
  for (const name of draft.list("hosts")) {
    if (hosts.some((host) => folderOf(host) === `hosts/${name}`)) continue;
    makeDirectory(draft.pathOf("replaced"));
    await renameDurably(draft.pathOf(`hosts/${name}`), draft.pathOf(`replaced/${name}-${Date.now()}`));
  }
}
