/** `setup`: writes the files of a production cluster, and keeps them current. `src/cli/setup/layout.ts` describes them. */
import { switchFlag, textFlag } from "../../../base/flags/flag-spec.js";
import { type CommandContext, type CommandSpec, type Subcommand, subcommands } from "../../command.js";
import { badArguments, cliError, twoArguments } from "../../failure.js";
import { cas, renewCa } from "../../setup/certificates.js";
import { addHosts, replaceHost } from "../../setup/change-hosts.js";
import { inDirectory, readPlan, save } from "../../setup/directory.js";
import type { Draft } from "../../setup/draft.js";
import { openFleetLock } from "../../setup/fleet-lock.js";
import { addAuditLog, addBackups, addFolders, addSecrets } from "../../setup/layout.js";
import { clusterSteps, renewalSteps } from "../../setup/next-steps.js";
import {
  bucketOf,
  checkBucket,
  checkPlan,
  hostText,
  newPlan,
  type Plan,
  parseHost,
  parseService,
} from "../../setup/plan.js";
import { planFile } from "../../setup/plan-file.js";
import { bucketSettings, omittedVariables } from "../../setup/settings.js";
import { appCommand } from "./setup-app.js";
import { laterCommands, noArguments } from "./setup-later.js";

const clusterCommand: Subcommand = {
  use: "cluster [options] <[name=]address[:port]>...",
  summary: "Writes the CAs, the secrets, a folder for each host, and the admin's environment",
  description: `Writes the files of a self-managed cluster with mutual TLS, authentication, auto-compaction, an audit log and the dashboard,
for "setup apply" to install. It contacts no host. A second run adds only what is missing, such as a bucket.

An address is an IP address or a DNS name. The members are called m1, m2 and so on, unless you name them. Clients use the port,
by default 2379. The next two ports are for peers and for metrics.`,
  examples: `  quorate setup cluster 10.0.0.1 10.0.0.2 10.0.0.3 --bucket s3://backups/quorate
  quorate setup cluster a=db1.example.com b=db2.example.com c=db3.example.com
  quorate setup cluster --compose`,
  flags: [
    textFlag(
      "bucket",
      "s3://bucket/prefix for encrypted backups; the members get the AWS_* variables of this command",
    ),
    textFlag(
      "backup-dir",
      "for encrypted backups without a bucket: a directory that all hosts mount at this path",
    ),
    switchFlag(
      "compose",
      "write a Compose project; the arguments are then the names of the members (default: m1 m2 m3)",
    ),
    switchFlag("fleetlock", 'open FleetLock for Zincati, as "setup fleetlock" does later'),
  ],
  run: inDirectory(async (context, draft) => {
    const { host } = context;
    const wanted = wantedPlan(context);
    const isNew = draft.list(".").length === 0;
    if (isNew) {
      addSecrets(draft);
      addAuditLog(draft, wanted);
    }
    const before = isNew ? undefined : samePlan(draft, wanted);
    const plan = { ...(before ?? wanted), backups: wanted.backups };
    if (plan.backups !== undefined && before?.backups === undefined)
      addBackups(draft, bucketOf(plan) && bucketSettings(host.environment));
    if (context.flags.bool("fleetlock")) openFleetLock(draft);
    addFolders(draft, plan, "none");
    const changed = await save(draft, context);
    const written = isNew ? draft.directory : changed.map((path) => draft.pathOf(path)).join(", ");
    host.out(`${written === "" ? "Nothing has changed" : `Wrote ${written}`}.\n${clusterSteps(draft, plan)}`);
    for (const warning of warningsOf(context, draft, plan)) host.error(`Warning: ${warning}\n`);
  }),
};

function wantedPlan({ flags, positional }: CommandContext): Plan {
  const isCompose = flags.bool("compose");
  const hosts = isCompose
    ? (positional.length === 0 ? ["m1", "m2", "m3"] : positional).map(parseService)
    : positional.map((text, at) => parseHost(text, `m${at + 1}`));
  const [bucket, directory] = ["bucket", "backup-dir"].map((name) =>
    flags.isGiven(name) ? flags.text(name) : undefined,
  );
  if (bucket !== undefined && directory !== undefined)
    throw badArguments("--bucket and --backup-dir exclude each other");
  if (bucket !== undefined) checkBucket(bucket);
  if (directory?.startsWith("/") === false) throw badArguments("--backup-dir takes an absolute path");
  const plan = newPlan({ hosts, backups: bucket ?? directory, isCompose });
  checkPlan(plan);
  return plan;
}

/** The plan of the directory, if it is the wanted one or only lacks its backups. */
function samePlan(draft: Draft, wanted: Plan): Plan {
  if (!draft.has(planFile))
    throw cliError(`${draft.directory} is not empty, and has no ${planFile}; choose another --dir`);
  const plan = readPlan(draft);
  if (argumentsOf({ ...plan, backups: plan.backups ?? wanted.backups }) === argumentsOf(wanted)) return plan;
  throw cliError(
    `${draft.directory} has a cluster with other arguments: ${argumentsOf(plan)}. ` +
      'Change its hosts with "quorate setup add-host", "replace-host", "move-host" or "remove-host". If all are lost, use ' +
      '"quorate setup restore". For a new cluster, choose another --dir',
  );
}

function argumentsOf(plan: Plan): string {
  const { hosts, backups, isCompose } = plan;
  const names = isCompose ? ["--compose", ...hosts.map(({ name }) => name)] : hosts.map(hostText);
  const flag = bucketOf(plan) === undefined ? "--backup-dir" : "--bucket";
  return [...names, ...(backups === undefined ? [] : [flag, backups])].join(" ");
}

function* warningsOf({ host }: CommandContext, draft: Draft, plan: Plan): Iterable<string> {
  const { hosts, backups } = plan;
  if (hosts.length < 3) yield "with fewer than three members, the cluster stops when one fails";
  if (backups === undefined)
    yield "without --bucket or --backup-dir, the cluster saves no backups; to add them, repeat this command with one";
  else if (
    plan.isCompose &&
    backups.startsWith("/") &&
    !draft.read("compose.yaml").bytes.includes(`${backups}:`)
  )
    yield `add "${backups}:${backups}" to the volumes of the members and of quorate in compose.yaml`;
  if (bucketOf(plan) === undefined || !draft.has("bucket.env")) return;
  const { name, bytes } = draft.read("bucket.env");
  const { AWS_SECRET_ACCESS_KEY = "" } = host.environment;
  if (!bytes.includes(AWS_SECRET_ACCESS_KEY))
    yield `${name} keeps its credentials; to change them, edit it, and repeat this command`;
  const omitted = omittedVariables(host.environment).filter((variable) => !bytes.includes(`${variable}=`));
  if (omitted.length > 0)
    yield `the members do not get ${omitted.join(", ")}; if they need that, edit ${name}, and repeat this command`;
}

const renewCommand: Subcommand = {
  use: "renew [options]",
  summary: "Renews the certificates of members, root and applications",
  description: `Issues the certificates of the members, of root and of all applications for another year.
A CA with less than two years left gets another ten. All keys stay, so old and new certificates work together.

It needs no cluster, so it also works after the certificates have expired.`,
  flags: [switchFlag("force", "also renew certificates that are less than a day old")],
  run: inDirectory(async (context, draft) => {
    noArguments(context, "renew");
    const plan = readPlan(draft);
    if (plan.rotation?.phase === "trust")
      context.host.error("Warning: the members get new certificates only when the rotation continues\n");
    for (const ca of cas) renewCa(draft, ca);
    addFolders(draft, plan, context.flags.bool("force") ? "all" : "old");
    context.host.out(renewalSteps(draft, plan, await save(draft, context)));
  }),
};

const addHostCommand: Subcommand = {
  use: "add-host <[name=]address[:port]>...",
  summary: "Adds hosts to the cluster, and writes their folders",
  description: `Adds a learner to the running cluster, writes the folder of its host, and prints the next steps. The learner gets its vote
when it has caught up. The cluster takes one learner at a time, so "setup apply" adds any further hosts.`,
  run: inDirectory((context, draft) => {
    if (context.positional.length === 0) throw badArguments("setup add-host needs an address");
    return addHosts(context, draft, context.positional);
  }),
};

const replaceHostCommand: Subcommand = {
  use: "replace-host <old name or address> <[name=]address[:port]>",
  summary: "Replaces a host with one at another address, and writes its folder",
  description: `Adds a learner to the running cluster, writes the folder of its host, and prints the next steps. When the learner has caught up,
it gets the vote of the old member, which may be down.`,
  run: inDirectory((context, draft) => {
    const usage = "setup replace-host needs the old host and the address of the new one";
    const [old, added] = twoArguments(context.positional, usage);
    return replaceHost(context, draft, old, added);
  }),
};

export const setupCommand: CommandSpec = {
  use: "setup <subcommand>",
  sharedFlags: [
    textFlag(
      "dir",
      "directory with the cluster's files (default: ./cluster, or the current one if it is such a directory)",
    ),
  ],
  children: subcommands(
    clusterCommand,
    appCommand,
    renewCommand,
    addHostCommand,
    replaceHostCommand,
    ...laterCommands,
  ),
};
