/** `setup apply`: looks at all hosts, takes the next step, and repeats that until they agree with the directory. */
import { readFileSync } from "node:fs";
import type { CommandContext } from "../../command.js";
import { badArguments, cliError } from "../../failure.js";
import { oldClients } from "../continue-rotation.js";
import { readPlan, saveRecorded } from "../directory.js";
import type { Draft } from "../draft.js";
import { packageFile } from "../history.js";
import { afterApplySteps } from "../later-steps.js";
import { addFolders } from "../layout.js";
import { cleanOwnSettings } from "../own-settings.js";
import { planText } from "./describe.js";
import { nextStep } from "./next-step.js";
import { runOn } from "./run.js";
import { HostError } from "./session.js";
import { withSessions } from "./sessions.js";
import { checkFolders, Site } from "./site.js";

export async function apply(context: CommandContext, draft: Draft): Promise<void> {
  const { flags, host } = context;
  const plan = readPlan(draft);
  if (plan.isCompose)
    throw cliError('the members of a Compose project read the directory itself; use "docker compose up"');
  if (plan.rotation === undefined && flags.bool("now"))
    host.error(
      'Warning: --now has no effect, because no rotation is under way; "quorate setup rotate" begins one\n',
    );
  if (flags.isGiven("package")) draft.set(packageFile, readPackage(flags.text("package")));
  for (const note of cleanOwnSettings(draft, plan)) host.out(`${note}\n`);
  addFolders(draft, plan, "none");
  checkFolders(draft, plan);
  await withSessions(context, [...plan.hosts, ...plan.leaving], async (sessions) => {
    const site = new Site(context, draft, plan, sessions);
    const seen = await site.look();
    host.out(`Plan:\n${planText(site.wanted, seen)}`);
    const first = nextStep(site.wanted, seen);
    if (first.kind === "refuse") throw cliError(first.reason);
    if (flags.bool("dry-run")) return;
    // The hosts get no key that is not on this disk.
    await saveRecorded(draft, context);
    const hasChanged = await runOn(site, context).untilDone(seen);
    host.out(hasChanged ? "The hosts agree with the directory.\n" : "Nothing has changed.\n");
    const old =
      site.plan.rotation &&
      (await site.withClient(plan.hosts, (client) => oldClients(client, draft, site.plan)));
    const lost = plan.leaving.filter(({ address }) => sessions.get(address) instanceof HostError);
    host.out(
      afterApplySteps(draft, {
        before: plan,
        after: site.plan,
        oldClients: old,
        lost,
        homeCopies: site.homeCopies,
      }),
    );
  });
}

function readPackage(path: string): Buffer {
  const bytes = readFileSync(path);
  if (!bytes.toString("latin1", 0, 32).startsWith("!<arch>\ndebian-binary"))
    throw badArguments(`${path} is not a Debian package`);
  return bytes;
}
