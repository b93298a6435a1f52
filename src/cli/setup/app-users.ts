/**
 * Revokes an application by replacing its user. A revocation list alone would not do: it names certificates, and a key may have older ones
 * that the directory does not know. The list still ends the connections, which could otherwise keep leases alive.
 */
import type { Auth, QuorateClient } from "../../client/index.js";
import type { CommandContext } from "../command.js";
import { CliFailure, ExitCode, failureText } from "../failure.js";
import { unless } from "./app-rights.js";
import { revocationOf, signerOf } from "./certificates.js";
import { moveAway, save } from "./directory.js";
import type { Draft } from "./draft.js";
import { staleAdvice } from "./history.js";
import { addApp, addFolders, noteSerial, serialsOf } from "./layout.js";
import { appOf, checkName, type Plan, userOf } from "./plan.js";
import { planFile, planText } from "./plan-file.js";
import { newTag } from "./secrets.js";
import { revocationFile } from "./settings.js";

/** Errors: CliFailure without the key of the CA. */
export function checkRevocable(draft: Draft, plan: Plan, app: string): void {
  try {
    signerOf(draft, "ca");
  } catch (error) {
    const remedy = `To end the key's rights without the CA, run "quorate user delete ${userOf(plan, app)}"`;
    throw new CliFailure(ExitCode.Error, `nothing is revoked: ${failureText(error)}. ${remedy}`);
  }
}

/** The folder may belong to the application, which must not get the new key by that, or block its revocation with a broken file. */
export async function setAppAside(
  context: CommandContext,
  draft: Draft,
  plan: Plan,
  app: string,
): Promise<void> {
  if (!draft.has(`apps/${app}`)) return;
  draft.add(`serials/${app}`, "");
  try {
    noteSerial(draft, { path: `apps/${app}/client`, commonName: userOf(plan, app) });
  } catch (error) {
    context.host.error(`Warning: ${failureText(error)}; the revocation list may lack that certificate\n`);
  }
  await save(draft, context);
  await moveAway(draft, `apps/${app}`);
}

/** Gives the application a new user, key and certificate in the directory. */
export function revoke(draft: Draft, plan: Plan, app: string): Plan {
  const serials = serialsOf(draft, userOf(plan, app));
  const earlier = draft.has(revocationFile) ? draft.read(revocationFile).bytes.toString() : "";
  if (serials.length > 0) draft.set(revocationFile, earlier + revocationOf(draft, serials));
  const users = new Map(plan.users).set(app, [...(plan.users.get(app) ?? [app]), `${app}@${newTag()}`]);
  const next = { ...plan, users };
  draft.set(planFile, planText(next));
  addApp(draft, next, app, "with a new key");
  addFolders(draft, next, "none");
  return next;
}

/** Gives the roles and the limit of each revoked user to its successor, and deletes it. A restore can bring such a user back. */
export async function replaceUsers({ auth, limits }: QuorateClient, plan: Plan): Promise<void> {
  for (const [app, names] of plan.users) {
    const user = userOf(plan, app);
    await usersOf(auth, plan, app);
    for (const revoked of names.slice(0, -1)) {
      const found = await unless("user-not-found", auth.userGet(revoked));
      if (found === undefined) continue;
      await unless("user-exists", auth.userAdd(user, { noPassword: true }));
      for (const role of found.roles) await auth.userGrantRole(user, role);
      for (const { limit } of (await limits.list()).limits) {
        if (limit?.subject?.$case !== "user" || limit.subject.value !== revoked) continue;
        await limits.set(
          { user },
          { keys: limit.keys, bytes: limit.bytes, requestsPerSecond: limit.requestsPerSecond },
        );
        await limits.remove({ user: revoked });
      }
      await unless("user-not-found", auth.userDelete(revoked));
    }
  }
}

/** The application's users in the cluster. Errors: CliFailure if another copy of the directory has made one. */
export async function usersOf(auth: Auth, plan: Plan, app: string): Promise<readonly string[]> {
  const users = (await auth.userList()).users.filter((user) => appOf(user) === app);
  const unknown = users.find((user) => user !== app && !plan.users.get(app)?.includes(user));
  if (unknown === undefined) return users;
  throw new CliFailure(
    ExitCode.Error,
    `${app} was revoked, and is ${unknown} now, which this copy of the directory lacks. ${staleAdvice}`,
  );
}

/**
 * True if somebody has deleted the application's user, whose key must then stay without rights. Its role shows that, or `hadFolder`: the
 * directory has issued a certificate whose folder is gone. With neither, the cluster may just be empty. Errors: CliFailure for a stale directory.
 */
export async function isWithdrawn(
  { auth }: QuorateClient,
  plan: Plan,
  app: string,
  { hadFolder }: { readonly hadFolder: boolean },
): Promise<boolean> {
  if ((await usersOf(auth, plan, app)).length > 0) return false;
  return hadFolder || ((await unless("role-not-found", auth.roleGet(app)))?.perm.length ?? 0) > 0;
}

/** For a directory that was lost: writes a folder for each user that has the role of its own name, as `setup app` makes it. */
export async function adoptApps({ auth }: QuorateClient, draft: Draft, plan: Plan): Promise<Plan> {
  const users = new Map(plan.users);
  const apps = new Set<string>();
  for (const user of (await auth.userList()).users) {
    const app = appOf(user);
    if (!isAppName(app) || !(await auth.userGet(user)).roles.includes(app)) continue;
    apps.add(app);
    if (user !== app) users.set(app, [user]);
  }
  const next = { ...plan, users, rotation: plan.rotation && { ...plan.rotation, lacksApps: false } };
  for (const app of apps) addApp(draft, next, app, "none");
  return next;
}

/** Errors: CliFailure. */
export function checkAppName(name: string): void {
  checkName("application", name);
  if (name === "root")
    throw new CliFailure(
      ExitCode.BadArguments,
      "an application cannot be called root, who may do everything",
    );
}

function isAppName(name: string): boolean {
  try {
    checkAppName(name);
    return true;
  } catch {
    return false;
  }
}
