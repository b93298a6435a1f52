/** `setup app`: gives an application its rights and its certificate. */
import { listFlag, switchFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { isNotUtf8 } from "../../../base/text/argument-bytes.js";
import type { Subcommand } from "../../command.js";
import { badArguments, onlyArgument, orFail } from "../../failure.js";
import { type AppUse, grantsOf } from "../../setup/app-grants.js";
import { grantRights } from "../../setup/app-rights.js";
import { checkAppName, hasHadCertificate, replaceUsers, revoke, usersOf } from "../../setup/app-users.js";
import { asRoot } from "../../setup/as-root.js";
import { inDirectory, readPlan, save } from "../../setup/directory.js";
import { addApp } from "../../setup/layout.js";
import { appSteps, folderSteps } from "../../setup/next-steps.js";
import { requireOwnUsers } from "../../setup/own-users.js";
import { userOf } from "../../setup/plan.js";
import { planFile, planText } from "../../setup/plan-file.js";

export const appCommand: Subcommand = {
  use: "app [options] <name>",
  summary: "Creates the role, the user and the certificate of an application",
  description: `Creates a role and a user with the rights that the options name, writes the user's certificate to apps/<name>, and
prints how to connect. Without --prefix, --read, --registers and --resolves, a new application gets its name and "/" as its prefix.
A prefix such as shop/ also permits the service shop, with its DNS records.

For an existing application, it adds rights and takes none away. --json alone changes only the certificate.

It calls the cluster of the directory as root, and waits up to a minute for it, or as long as --command-timeout says.`,
  examples: `  quorate setup app shop
  quorate setup app web --reboots
  quorate setup app gateway --resolves web --read config/
  quorate setup app patroni --prefix /service/ --json`,
  flags: [
    listFlag("prefix", "prefixes of the keys that it reads and writes"),
    listFlag("read", "prefixes of the keys that it only reads"),
    listFlag("registers", "services that it registers"),
    listFlag("resolves", 'services that it finds; it can read all keys that begin with such a name and "/"'),
    switchFlag(
      "reboots",
      'it may use "quorate reboot", and so drain any machine, and take and free its slot',
    ),
    switchFlag("json", "its certificates also log JSON calls in, as Patroni needs; never for an HTTP proxy"),
  ],
  run: inDirectory(async (context, draft) => {
    const { flags, host, positional } = context;
    const name = onlyArgument(positional, "setup app needs the name of one application");
    checkAppName(name);
    const use = useOf(flags);
    const namesRights = orFail(() => grantsOf(use), badArguments).length > 0;
    let plan = readPlan(draft);
    const app = { name, use, isKnown: draft.has(`apps/${name}`) };
    const hadCertificate = hasHadCertificate(draft, plan, name);
    if (flags.bool("json")) plan = { ...plan, jsonApps: [...new Set([...plan.jsonApps, name])] };
    addApp(draft, plan, name);
    const rights = await asRoot(context, { draft, plan }, async (client) => {
      const users = await usersOf(client.auth, plan, name);
      if (users.length === 0) await requireOwnUsers(client, "set the application up there first");
      // Somebody has deleted the user, and a new one of that name would give the old key its rights back.
      if (hadCertificate && users.length === 0) plan = revoke(draft, plan, name);
      await replaceUsers(client, plan);
      const keepsRole = flags.bool("json") && app.isKnown && !namesRights && users.length > 0;
      return keepsRole ? undefined : grantRights(client, { ...app, user: userOf(plan, name) });
    });
    draft.set(planFile, planText({ ...plan, isNew: false }));
    const isWritten = (await save(draft, context)).length > 0;
    const steps = rights === undefined ? folderSteps(draft, plan, name) : appSteps(draft, plan, name, rights);
    host.out(`${rights?.isChanged || isWritten ? `Set up ${name}` : "Nothing has changed"}.\n${steps}`);
  }),
};

/** Errors: CliFailure. */
function useOf(flags: FlagValues): AppUse {
  const list = (flag: string, ifEmpty: string): readonly string[] => {
    const values = flags.list(flag);
    if (flags.isGiven(flag) && (values.length === 0 || values.includes("")))
      throw badArguments(`an empty --${flag} ${ifEmpty}`);
    if (values.some(isNotUtf8)) throw badArguments(`--${flag} is not UTF-8`);
    return [...new Set(values)];
  };
  return {
    prefixes: list("prefix", "would permit all keys"),
    reads: list("read", "would permit all keys"),
    registers: list("registers", "names no service"),
    resolves: list("resolves", "names no service"),
    reboots: flags.bool("reboots"),
  };
}
