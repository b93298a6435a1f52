/** `standby`: replication status, failover, switchover and failback. */
import { switchFlag, textFlag } from "../../../base/flags/flag-spec.js";
import { bytesText } from "../../../base/text/quantities.js";
import { writesAfter } from "../../../core/timelines/timelines.js";
import type { StandbyStatusResponse } from "../../../gen/quorate.js";
import { type CommandSpec, type Subcommand, subcommands } from "../../command.js";
import { badArguments, cliError, failureText } from "../../failure.js";

const statusCommand: Subcommand = {
  use: "status",
  summary: "Shows the replication lag of a standby, in revisions and seconds",
  description: `Shows for each of --endpoints what it follows, or which standbys read from it.

$ quorate standby status --endpoints=http://10.1.0.1:2379`,
  async run(context) {
    if (context.positional.length > 0) throw badArguments("standby status command requires no arguments");
    const session = await context.session();
    const client = session.client();
    const shown = await Promise.all(
      session.endpoints.map((endpoint) =>
        client.standby.status({ endpoint }).then(
          (status) => shownStatus(endpoint, status),
          // On the day that a standby is for, half of them are gone.
          (error): ShownStatus => ({ ...unknown, endpoint, problem: failureText(error) }),
        ),
      ),
    );
    if (shown.every(({ role }) => role === unknown.role))
      throw cliError(shown.map(({ problem }) => problem).join("; "));
    session.printer.print({
      kind: "rows",
      header: [
        "endpoint",
        "role",
        "other cluster",
        "revision",
        "revisions behind",
        "seconds behind",
        "full resync",
        "problem",
      ],
      rows: shown.map((one) => [
        one.endpoint,
        one.role,
        one.others.join(",") || "-",
        String(one.revision ?? "-"),
        String(one.revisionsBehind ?? "-"),
        String(one.secondsBehind ?? "-"),
        one.taken ?? "-",
        one.problem || "-",
      ]),
      data: { status: shown },
    });
  },
};

interface ShownStatus {
  readonly endpoint: string;
  readonly role: string;
  readonly others: readonly string[];
  readonly revision?: number | undefined;
  readonly revisionsBehind?: number | undefined;
  readonly secondsBehind?: number | undefined;
  /** Progress of a full resync: "40 MB of 1.2 GB". */
  readonly taken?: string | undefined;
  readonly problem: string;
  readonly history: string;
  readonly givenUp?: { readonly file: string; readonly writes: number } | undefined;
}

const unknown = { role: "unknown", others: [], history: "" };

function shownStatus(endpoint: string, status: StandbyStatusResponse): ShownStatus {
  const { role, others, readers, firstRevision, ageMs, givenUp, rivals } = status;
  const problems = [
    status.problem,
    rivals.length > 0 ? `${rivals.join(",")} accepts writes too` : "",
    givenUp === undefined ? "" : `${givenUp.count} writes of its own are in ${givenUp.file}`,
  ];
  const taking = status.wholeBytes > 0n ? status : readers.find(({ wholeBytes }) => wholeBytes > 0n);
  const revision = Number(status.header?.revision ?? 0);
  const primary = { timelines: status.histories, revision: Number(firstRevision) };
  const isStandby = role === "standby";
  return {
    endpoint,
    role,
    others: isStandby || others.length > 0 ? others : readers.flatMap((reader) => reader.endpoints),
    revision,
    revisionsBehind:
      isStandby && firstRevision > 0n ? Math.max(0, writesAfter(revision, primary).count) : undefined,
    secondsBehind: isStandby ? Number(ageMs) / 1_000 : undefined,
    taken: taking && `${bytesText(taking.takenBytes)} of ${bytesText(taking.wholeBytes)}`,
    problem: problems.filter((text) => text !== "").join("; "),
    history: status.histories.at(-1)?.id ?? "",
    givenUp: givenUp && { file: givenUp.file, writes: Number(givenUp.count) },
  };
}

const promoteCommand: Subcommand = {
  use: "promote [options]",
  summary: "Makes a standby the primary: a failover, or a switchover",
  description: `A failover: the standby stops replicating and accepts writes. What the old primary wrote after the printed revision and time
is lost.

If the primary still works, --after-last-write makes it a switchover, which loses nothing: the primary stops its writes, and the standby
replicates the last one. If that fails, the primary resumes by itself. The command can be repeated, at any member.

At a primary, --force records a new promotion. That makes a restored site win, or revokes an abandoned failover: the sites that know this
one stop, and its standbys give up the writes that it lacks.

$ quorate standby promote --endpoints=http://10.1.0.1:2379`,
  flags: [
    switchFlag("after-last-write", "switchover: stop the primary's writes, and replicate all of them first"),
    switchFlag("practice", "for a drill: the primary continues, and forgets this copy"),
    switchFlag("force", "also at a primary: record a promotion, for which the other sites stop"),
  ],
  async run(context) {
    if (context.positional.length > 0) throw badArguments("standby promote command requires no arguments");
    const session = await context.session();
    const afterLastWrite = context.flags.bool("after-last-write");
    const isPractice = context.flags.bool("practice");
    if (afterLastWrite && isPractice) throw badArguments("practice must not end the writes of the primary");
    const force = context.flags.bool("force");
    const promoted = await session.client().standby.promote({ afterLastWrite, isPractice, force });
    const { revision, timeMs, wasPromoted } = promoted;
    const time = new Date(Number(timeMs)).toISOString();
    session.printer.print({
      kind: "rows",
      header: ["state", "last revision", "has everything until"],
      rows: [[wasPromoted ? "was promoted before" : "promoted", String(revision), time]],
      data: { revision: Number(revision), time, wasPromoted },
    });
  },
};

const followCommand: Subcommand = {
  use: "follow <client URLs>",
  summary: "Makes a cluster a standby of another one, the primary",
  description: `Makes this cluster a standby of the one at these URLs. It keeps its members, and serves its old data until it has those of the other
cluster. Each member saves the diverged writes of this cluster in a file, whose name \`standby status\` shows.

Use it to bring an old primary back as a standby, to resolve a split brain, and at a standby that waits because it would lose writes.

$ quorate standby follow http://10.1.0.1:2379 --endpoints=http://10.0.0.1:2379`,
  async run(context) {
    const endpoints = urlsIn(context.positional, "follow");
    const session = await context.session();
    const { standby } = session.client();
    // A standby of a directory first reads a whole snapshot. So by default, the timeout only applies until the member answers.
    const isLimited = context.flags.isGiven("command-timeout");
    if (!isLimited) await standby.status();
    const response = await standby.begin(endpoints, isLimited ? {} : { timeoutMs: Number.POSITIVE_INFINITY });
    session.printer.print({ kind: "done", text: `Follows ${endpoints.join(",")}`, response });
  },
};

const waitCommand: Subcommand = {
  use: "wait [revision]",
  summary: "Waits until a standby has a revision on its disks",
  description: `Returns when a standby has this revision on its disks; by default, the newest one. Such a write survives the loss of this
site. The command fails after --command-timeout, and for a write that a failover has lost.

$ quorate put payment/17 done && quorate standby wait`,
  flags: [
    textFlag("standby", "a client URL of the standby that must have it (default: any that is no drill)"),
  ],
  async run(context) {
    const [text = "0", ...more] = context.positional;
    if (more.length > 0 || !/^\d{1,18}$/.test(text))
      throw badArguments("standby wait command takes one revision");
    const session = await context.session();
    const { members } = await session.client().cluster.memberList();
    const urls = members.flatMap(({ clientURLs }) => clientURLs);
    // Only the member that the standby reads from can answer.
    const client = session.client([...new Set([...session.endpoints, ...urls])]);
    const { revision } = await client.standby.wait(BigInt(text), {
      standby: context.flags.text("standby"),
    });
    session.printer.print({
      kind: "rows",
      header: ["the standby has revision"],
      rows: [[String(revision)]],
      data: { revision: Number(revision) },
    });
  },
};

const resumeCommand: Subcommand = {
  use: "resume",
  summary: "Lets a demoted or fenced primary accept writes again",
  description: `Lets a demoted or fenced cluster accept writes again. It asks the other site first, and is refused if that one is a primary.
If the other site does not answer, make sure yourself that it accepts no writes.`,
  flags: [
    switchFlag(
      "force",
      "resume although the other site is a primary; that one is demoted when it learns of it",
    ),
  ],
  async run(context) {
    if (context.positional.length > 0) throw badArguments("standby resume command requires no arguments");
    const session = await context.session();
    const response = await session.client().standby.handOver([], { force: context.flags.bool("force") });
    session.printer.print({ kind: "done", text: "Writes resumed", response });
  },
};

const forgetCommand: Subcommand = {
  use: "forget <client URLs>",
  summary: "Forgets a site that is gone for good",
  description: `A cluster remembers its standbys and its former primary. It asks them after a start whether they were promoted, and
'quorate why' reports one that it cannot reach. This ends both for the site with one of these URLs.`,
  async run(context) {
    const endpoints = urlsIn(context.positional, "forget");
    const session = await context.session();
    // The request of `forget()`, which returns nothing.
    const request = { history: "", revision: 0n, left: [...endpoints] };
    const { isUnknown } = await session.client().standby.confirm(request);
    const urls = endpoints.join(",");
    const unknown = `This cluster knows no site at ${urls}: it is forgotten already, or 'quorate why' names it by another URL`;
    session.printer.print({
      kind: "done",
      text: isUnknown ? unknown : `Forgot ${urls}`,
      response: { header: undefined },
    });
  },
};

function urlsIn(words: readonly string[], command: string): readonly string[] {
  const urls = words.flatMap((text) => text.split(",")).filter((url) => url !== "");
  if (urls.length === 0) throw badArguments(`standby ${command} command needs the client URLs of a cluster`);
  return urls;
}

export const standbyCommand: CommandSpec = {
  use: "standby <subcommand>",
  children: subcommands(
    statusCommand,
    promoteCommand,
    followCommand,
    waitCommand,
    resumeCommand,
    forgetCommand,
  ),
};
