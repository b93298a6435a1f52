/** `member`: lists and changes the members of the cluster. */

import { switchFlag, textFlag } from "../../../base/flags/flag-spec.js";
import { assignment } from "../../../base/text/printed-text.js";
import { pause } from "../../../base/timers.js";
import type { CallOptions, MemberAddResponse, QuorateClient } from "../../../client/index.js";
import {
  nameProblem,
  peerUrlProblem,
  retryWhileLeaderIsNew,
  startSettings,
  successorName,
} from "../../../client/services/member-steps.js";
import { type CommandSpec, isSerializable, type Subcommand, subcommands } from "../../command.js";
import { badArguments, cliError } from "../../failure.js";
import type { CliHost } from "../../host.js";
import { Progress } from "../../progress.js";
import type { Session } from "../../session.js";
import { findMember, memberArgument, readMember } from "./member-id.js";
import { listedMembers, lookIntervalMs } from "./member-list.js";
import { memberForceCommand, memberScaleCommand } from "./member-self-managed.js";

const memberListCommand: Subcommand = {
  use: "list",
  summary: "Lists all members",
  description: `Lists all members.

With -w simple, prints one line per member: ID, status, name, peer addresses, client addresses, is learner.`,
  flags: [textFlag("consistency", "l: linearizable, s: serializable (local data of the member)", "l")],
  async run(context) {
    const serializable = isSerializable(context.flags.text("consistency"));
    const session = await context.session();
    const response = await session.client().cluster.memberList({ serializable, ...session.startClock()() });
    session.printer.print({ kind: "memberList", response });
  },
};

const memberAddCommand: Subcommand = {
  use: "add <memberName> [options]",
  summary: "Adds a member",
  flags: [
    textFlag("peer-urls", "peer URLs of the new member, comma-separated"),
    switchFlag("learner", "add the member as a learner, without a vote until it is promoted"),
    switchFlag("auto-promote", "with --learner: promote it when it has caught up (not in etcd)"),
  ],
  async run({ flags, host, positional, session: open }) {
    const name = readName(positional);
    const peerUrls = flags.text("peer-urls");
    if (peerUrls === "") throw badArguments("member peer urls not provided");
    const session = await open();
    checkPeerUrls(peerUrls);
    const autoPromote = flags.bool("auto-promote");
    const learner = flags.bool("learner");
    if (autoPromote && !learner) throw badArguments("--auto-promote needs --learner");
    const [client, clock] = [session.client(), session.startClock()];
    await checkName(client, name, peerUrls, clock);
    const response = await client.cluster.memberAdd(peerUrls.split(","), {
      learner,
      autoPromote,
      ...clock(),
    });
    session.printer.print({ kind: "memberAdd", response });
    if (session.printer.format === "simple") host.out(settingsText(response, name, peerUrls));
  },
};

function readName(positional: readonly string[]): string {
  const [name] = positional;
  if (name === undefined) throw badArguments("member name not provided");
  if (positional.length > 1) {
    const urls = positional.filter((word) => word.toLowerCase().startsWith("http"));
    const hints = urls.map((url) => `, did you mean --peer-urls=${url}`).join("");
    throw badArguments(`too many arguments${hints}`);
  }
  return name;
}

/** Errors: CliFailure for the first URL that is invalid. */
function checkPeerUrls(list: string): void {
  for (const url of list.split(",")) {
    const problem = peerUrlProblem(url);
    if (problem !== undefined) throw cliError(problem);
  }
}

/** Errors: CliFailure if a member has this name; those of the call. */
async function checkName(
  client: QuorateClient,
  name: string,
  peerUrls: string,
  clock: () => CallOptions,
): Promise<void> {
  const problem = await nameProblem(name, peerUrls.split(","), (linearizable) =>
    client.cluster.memberList({ serializable: !linearizable, ...clock() }),
  );
  if (problem !== undefined) throw cliError(problem);
}

function settingsText(
  { member, members, sharedFlags }: MemberAddResponse,
  name: string,
  peerUrls: string,
): string {
  const settings = startSettings({ member: member?.ID, members, sharedFlags }, name, peerUrls);
  return `\n${settings.map(([variable, value]) => `${assignment(variable, value)}\n`).join("")}`;
}

const memberRemoveCommand: Subcommand = {
  use: `remove ${memberArgument}`,
  summary: "Removes a member permanently",
  async run(context) {
    const text = readMember(context.positional);
    const session = await context.session();
    const [client, clock] = [session.client(), session.startClock()];
    const id = await findMember(session, text, clock());
    const response = await client.cluster.memberRemove(id, clock());
    session.printer.print({ kind: "memberRemove", id, response });
  },
};

const memberReplaceCommand: Subcommand = {
  use: `replace ${memberArgument} [options]`,
  summary: "Replaces a member with a new one (not in etcd)",
  isNotInEtcd: true,
  description: `Adds a learner and prints the settings to start it with. When it has caught up, it gets the vote of the
old member, which is removed in the same step.`,
  flags: [
    textFlag("peer-urls", "peer URLs of the new member, comma-separated"),
    textFlag("name", "name of the new member; by default derived from the old one"),
  ],
  async run({ flags, host, positional, session: open }) {
    const text = readMember(positional);
    const peerUrls = flags.text("peer-urls");
    if (peerUrls === "") throw badArguments("member peer urls not provided");
    checkPeerUrls(peerUrls);
    const session = await open();
    const [client, clock] = [session.client(), session.startClock()];
    const id = await findMember(session, text, clock());
    if (flags.text("name") !== "") await checkName(client, flags.text("name"), peerUrls, clock);
    const response = await client.cluster.memberReplace(id, peerUrls.split(","), clock());
    session.printer.print({ kind: "memberAdd", response });
    if (session.printer.format !== "simple") return;
    const name = flags.text("name") || successorName(id, response.members);
    host.out(settingsText(response, name, peerUrls));
  },
};

const memberRepairCommand: Subcommand = {
  use: `repair ${memberArgument} [options]`,
  summary: "Rebuilds a member with wrong or damaged data (not in etcd)",
  isNotInEtcd: true,
  description: `Rebuilds a member with wrong or damaged data from the others.

The member is removed, and a learner with its peer URLs is added. The process of the member comes back as this learner,
receives all data, and gets its vote again. If the process has exited, start it with the same flags.`,
  flags: [switchFlag("wait", "wait until the member is rebuilt, and show the progress", true)],
  async run({ flags, host, positional, session: open }) {
    const text = readMember(positional);
    const session = await open();
    const id = await findMember(session, text, session.startClock()());
    const { members } = await session.client().cluster.memberList(session.startClock()());
    const others = members.filter(({ ID }) => ID !== id);
    // The member itself comes last: it ends before it could answer.
    const endpoints = [...others.flatMap(({ clientURLs }) => clientURLs), ...session.endpoints];
    const client = session.client(endpoints);
    const response = await retryWhileLeaderIsNew(() =>
      client.cluster.memberRepair(id, session.startClock()()),
    );
    session.printer.print({ kind: "memberAdd", response });
    if (flags.bool("wait")) await untilRebuilt(response.member!.ID, { client, session, host });
  },
};

interface MemberCommandDeps {
  /** A client of the other members. */
  readonly client: QuorateClient;
  readonly session: Session;
  readonly host: CliHost;
}

/** Errors: CliFailure if the member was removed meanwhile, or keeps its data. */
async function untilRebuilt(id: bigint, { client, session, host }: MemberCommandDeps): Promise<void> {
  const name = `Member ${id.toString(16)}`;
  const say = (text: string): void => host.error(`${name} ${text}\n`);
  const progress = new Progress(host);
  let own: QuorateClient | undefined;
  let isWaiting = false;
  for (; ; await pause(lookIntervalMs)) {
    const members = await listedMembers(client, session);
    if (members === undefined) continue;
    const member = members.find(({ ID }) => ID === id);
    if (member === undefined) throw cliError(`${name} was removed`);
    if (!member.isLearner) break;
    if (member.name !== "") {
      if (own === undefined) say("has started, and receives the data.");
      own ??= session.client(member.clientURLs);
      await showReceived(own, { client, session }, progress);
    } else {
      await checkNotForeign(id, client, session);
      if (!isWaiting)
        say(
          "waits for its process. If that has exited, start it with the same flags. " +
            "If the wait lasts, look at its log: its disk may lack space for the old and the new data.",
        );
      isWaiting = true;
    }
  }
  progress.end();
  say("has all data and a vote: it is rebuilt.");
}

/** Errors: CliFailure if the process at the member's URLs has the data of another cluster: it will never rebuild itself. */
async function checkNotForeign(id: bigint, client: QuorateClient, session: Session): Promise<void> {
  // After a failure, the next look asks again.
  const status = await client.maintenance.status(session.startClock()()).catch(() => undefined);
  for (const { kind } of status?.troubles ?? [])
    if (kind?.$case === "foreign" && kind.value.member === id.toString(16))
      throw cliError(`${kind.value.text}. ${kind.value.advice}`);
}

async function showReceived(
  own: QuorateClient,
  { client, session }: Pick<MemberCommandDeps, "client" | "session">,
  progress: Progress,
): Promise<void> {
  try {
    const asked = [own, client].map((one) => one.maintenance.status(session.startClock()()));
    const [received, whole] = (await Promise.all(asked)).map(({ dbSize }) => Number(dbSize));
    progress.show(Math.min(received!, whole!), whole!);
  } catch {
    // It may be starting again. The next look shows whether it comes back.
  }
}

const memberUpdateCommand: Subcommand = {
  use: `update ${memberArgument} [options]`,
  summary: "Changes the peer URLs of a member",
  flags: [textFlag("peer-urls", "new peer URLs of the member, comma-separated")],
  async run(context) {
    const text = readMember(context.positional);
    const peerUrls = context.flags.text("peer-urls");
    if (peerUrls === "") throw badArguments("member peer urls not provided");
    checkPeerUrls(peerUrls);
    const session = await context.session();
    const [client, clock] = [session.client(), session.startClock()];
    const id = await findMember(session, text, clock());
    const response = await client.cluster.memberUpdate(id, peerUrls.split(","), clock());
    session.printer.print({ kind: "memberUpdate", id, response });
  },
};

const memberPromoteCommand: Subcommand = {
  use: `promote ${memberArgument}`,
  summary: "Makes a learner a voting member",
  async run(context) {
    const text = readMember(context.positional);
    const session = await context.session();
    const [client, clock] = [session.client(), session.startClock()];
    const id = await findMember(session, text, clock());
    const response = await client.cluster.memberPromote(id, clock());
    session.printer.print({ kind: "memberPromote", id, response });
  },
};

export const memberCommand: CommandSpec = {
  use: "member <subcommand>",
  children: subcommands(
    memberListCommand,
    memberAddCommand,
    memberRemoveCommand,
    memberReplaceCommand,
    memberRepairCommand,
    memberUpdateCommand,
    memberPromoteCommand,
    memberScaleCommand,
    memberForceCommand,
  ),
};
