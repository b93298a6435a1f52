/** What the commands of `reboot` share: the groups in the cluster, and the machine that a command is about. */

import { type FlagSpec, switchFlag, textFlag } from "../base/flags/flag-spec.js";
import { escapeControls } from "../base/text/printed-text.js";
import { isDenied } from "../client/errors.js";
import type { QuorateClient } from "../client/index.js";
import { clusterStore } from "../client/recipes/reboots/cluster-store.js";
import { type ClientAt, upTimeoutMs } from "../client/recipes/reboots/voters.js";
import { RecipeError } from "../client/recipes/recipe-error.js";
import { readMachineIds, thisMachine } from "../fleet/machine-ids.js";
import { ConflictError, changeStore } from "../fleet/reboot-store.js";
import type { Change } from "../fleet/rules/change.js";
import { defaultGroup } from "../fleet/rules/group.js";
import { type Pair, RebootDataError } from "../fleet/rules/semaphore.js";
import type { CommandContext } from "./command.js";
import { badArguments, cliError } from "./failure.js";
import type { Session } from "./session.js";

export const groupFlag: FlagSpec = textFlag(
  "group",
  `group of machines (default "${defaultGroup}", or locksmith's machines without a group)`,
);

export const locksmithFlag: FlagSpec = switchFlag(
  "locksmith",
  "change the semaphore of Flatcar's locksmith instead of that of FleetLock",
);

/** Like `changeStore`, with the errors of a command. */
export function commitChange<Plan extends { readonly change: Change | undefined }>(
  client: QuorateClient,
  prefix: string,
  plan: (pairs: readonly Pair[]) => Plan,
): Promise<Plan> {
  return changeStore(clusterStore(client), prefix, plan).catch(asCommandFailure);
}

export function asCommandFailure(error: unknown): never {
  const isOurs =
    error instanceof RebootDataError || error instanceof ConflictError || error instanceof RecipeError;
  throw isOurs ? cliError(escapeControls(error.message)) : error;
}

/** Reads keys that the user may not be allowed to see; then there are none. */
export async function readIfAllowed(client: QuorateClient, prefix: string): Promise<readonly Pair[]> {
  try {
    return await clusterStore(client).read(prefix);
  } catch (error) {
    if (isDenied(error)) return [];
    throw error;
  }
}

/** Returns the machine that the arguments name, or this one: as its services name it, or by its id for locksmith. */
export function machineOf({ positional, flags }: CommandContext): string {
  if (positional.length > 1) throw badArguments("expected at most one machine");
  const id = positional[0] ?? (flags.bool("locksmith") ? readMachineIds()?.locksmith : thisMachine());
  if (id === undefined || id === "") throw badArguments("name the machine");
  return id;
}

/** A command asks each member at its own URL. --command-timeout gives a member more time to answer. */
export function memberClients(session: Session): ClientAt {
  return (url) => ({ client: session.client([url]), timeoutMs: session.answerMs(upTimeoutMs) });
}
