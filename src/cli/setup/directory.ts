/** Finds the directory of a cluster, and reports the errors of its files. */
import { existsSync } from "node:fs";
import { basename } from "node:path";
import { fileErrorText } from "../../base/file-error.js";
import { makeDirectory, renameDurably } from "../../storage/directory.js";
import type { CommandContext } from "../command.js";
import { badArguments, cliError } from "../failure.js";
import { Draft } from "./draft.js";
import { recordVersion, type Version } from "./history.js";
import { addFolders } from "./layout.js";
import { folderOf, type Plan } from "./plan.js";
import { parsePlan, planFile } from "./plan-file.js";

/** Returns the `run` of a command that works in the directory. It turns errors of the file system into CliFailure. */
export function inDirectory(work: (context: CommandContext, draft: Draft) => Promise<void>) {
  return async (context: CommandContext): Promise<void> => {
    const { flags } = context;
    if (flags.isGiven("dir") && flags.text("dir") === "") throw badArguments("--dir is empty");
    try {
      await work(context, new Draft(flags.text("dir") || (existsSync(planFile) ? "." : "cluster")));
    } catch (error) {
      const { syscall, path = "" } = error as NodeJS.ErrnoException;
      if (syscall === undefined) throw error;
      throw cliError(`${`${syscall} ${path}`.trim()}: ${fileErrorText(error)}`);
    }
  };
}

/** Errors: CliFailure. */
export function readPlan(draft: Draft): Plan {
  if (!draft.has(planFile)) {
    throw cliError(
      `${draft.pathOf(planFile)} does not exist. Name the directory that "quorate setup cluster" has written, with --dir. ` +
        "If the cluster was set up in another way, use the CA that has issued its certificates",
    );
  }
  const { name, bytes } = draft.read(planFile);
  try {
    return parsePlan(bytes.toString());
  } catch (error) {
    throw cliError(`${name} is damaged: ${(error as Error).message}`);
  }
}

export async function save(draft: Draft, context: CommandContext): Promise<readonly string[]> {
  recordVersion(draft, readPlan(draft));
  return saveRecorded(draft, context);
}

/** Writes the changes, and returns their paths. Ctrl-C does not interrupt that. */
export async function saveRecorded(draft: Draft, { host }: CommandContext): Promise<readonly string[]> {
  const { changed } = draft;
  host.untilInterrupted();
  await draft.commit();
  return changed;
}

/**
 * Saves the plan and the hosts' folders. Also moves the folders of former hosts away, so that nobody installs them, and a later host at that
 * address gets new keys. `keepsLeaving`: a host that `apply` has not removed yet can return with its keys and settings.
 */
export async function saveHosts(
  context: CommandContext,
  draft: Draft,
  plan: Plan,
  { keepsLeaving }: { readonly keepsLeaving: boolean },
): Promise<Version> {
  addFolders(draft, plan, "none");
  const version = recordVersion(draft, plan);
  await saveRecorded(draft, context);
  const kept = [...plan.hosts, ...(keepsLeaving ? plan.leaving : [])].map(folderOf);
  for (const name of draft.list("hosts"))
    if (!kept.includes(`hosts/${name}`)) await moveAway(draft, `hosts/${name}`);
  return version;
}

export async function moveAway(draft: Draft, folder: string): Promise<void> {
  makeDirectory(draft.pathOf("replaced"));
  await renameDurably(draft.pathOf(folder), draft.pathOf(`replaced/${basename(folder)}-${Date.now()}`));
}
