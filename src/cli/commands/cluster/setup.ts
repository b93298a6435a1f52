/** `setup`: writes the files of a production cluster, and keeps them current. `src/cli/setup/layout.ts` describes them. */
import { listFlag, switchFlag, textFlag } from "../../../base/flags/flag-spec.js";
import { isNotUtf8 } from "../../../base/text/argument-bytes.js";
import { type CommandContext, type CommandSpec, type Subcommand, subcommands } from "../../command.js";
import { badArguments, cliError, onlyArgument, twoArguments } from "../../failure.js";
import { grantRights, keysOf } from "../../setup/app-rights.js";
import { checkAppName, hasHadCertificate, replaceUsers, revoke, usersOf } from "../../setup/app-users.js";
import { asRoot } from "../../setup/as-root.js";
import { cas, renewCa } from "../../setup/certificates.js";
import { addHosts, replaceHost } from "../../setup/change-hosts.js";
import { inDirectory, readPlan, save } from "../../setup/directory.js";
import type { Draft } from "../../setup/draft.js";
import { addApp, addAuditLog, addBackups, addFolders, addSecrets } from "../../setup/layout.js";
import { appSteps, clusterSteps, folderSteps, renewalSteps } from "../../setup/next-steps.js";
import { requireOwnUsers } from "../../setup/own-users.js";
import {
  bucketOf,
  checkBucket,
  checkPlan,
  hostText,
  newPlan,
  type Plan,
  parseHost,
  parseService,
  userOf,
} from "../../setup/plan.js";
import { planFile, planText } from "../../setup/plan-file.js";
import { bucketSettings, omittedVariables } from "../../setup/settings.js";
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

const appCommand: Subcommand = {
  use: "app [options] <name>",
  summary: "Creates the role, the user and the certificate of an application",
  description: `Creates a role and a user that may read and write the keys with a prefix, writes the user's certificate to apps/<name>, and
prints how to connect. A prefix such as shop/ also permits the service shop, with its DNS records. For an existing
application, --json without --prefix changes only the certificate.

It calls the cluster of the directory as root, and waits up to a minute for it, or as long as --command-timeout says.`,
  examples: `  quorate setup app shop
  quorate setup app patroni --prefix /service/ --json`,
  flags: [
    listFlag("prefix", 'prefixes of its keys (default: the name and "/")'),
    switchFlag("json", "its certificates also log JSON calls in, as Patroni needs; never for an HTTP proxy"),
  ],
  run: inDirectory(async (context, draft) => {
    const { flags, host, positional } = context;
    const name = onlyArgument(positional, "setup app needs the name of one application");
    checkAppName(name);
    const prefixes = flags.isGiven("prefix") ? flags.list("prefix") : [`${name}/`];
    if (prefixes.length === 0 || prefixes.includes(""))
      throw badArguments("an empty --prefix would permit all keys");
    if (prefixes.some(isNotUtf8)) throw badArguments("--prefix is not UTF-8");
    let plan = readPlan(draft);
    const app = { name, keys: keysOf(prefixes), isKnown: draft.has(`apps/${name}`) };
    const hadCertificate = hasHadCertificate(draft, plan, name);
    if (flags.bool("json")) plan = { ...plan, jsonApps: [...new Set([...plan.jsonApps, name])] };
    addApp(draft, plan, name);
    let keepsRole = flags.bool("json") && app.isKnown && !flags.isGiven("prefix");
    const isGranted = await asRoot(context, { draft, plan }, async (client) => {
      const users = await usersOf(client.auth, plan, name);
      if (users.length === 0) await requireOwnUsers(client, "set the application up there first");
      keepsRole &&= users.length > 0;
      // Somebody has deleted the user, and a new one of that name would give the old key its rights back.
      if (hadCertificate && users.length === 0) plan = revoke(draft, plan, name);
      await replaceUsers(client, plan);
      return !keepsRole && grantRights(client.auth, { ...app, user: userOf(plan, name) });
    });
    draft.set(planFile, planText({ ...plan, isNew: false }));
    const isWritten = (await save(draft, context)).length > 0;
    const steps = keepsRole ? folderSteps(draft, plan, name) : appSteps(draft, plan, name, prefixes);
    host.out(`${isGranted || isWritten ? `Set up ${name}` : "Nothing has changed"}.\n${steps}`);
  }),
};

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
