/**
 * Revokes an application by replacing its user. A revocation list alone would not do: it names certificates, and a key may have older ones
 * that the directory does not know. The list still ends the connections, which could otherwise keep leases alive.
 */
import type { Auth, QuorateClient } from "../../client/index.js";
import type { CommandContext } from "../command.js";
import { badArguments, cliError, failureText } from "../failure.js";
import { ignoreAuthProblem } from "./app-rights.js";
import { signerOf } from "./certificates.js";
import { moveAway, save } from "./directory.js";
import type { Draft } from "./draft.js";
import { staleAdvice } from "./history.js";
import { replaceKey } from "./issuance.js";
import { addApp, addFolders, appLeaf } from "./layout.js";
import { appOf, checkName, type Plan, userOf } from "./plan.js";
import { planFile, planText } from "./plan-file.js";
import { noteSerial, revokeUser } from "./revocations.js";
import { newTag } from "./secrets.js";

/** Errors: CliFailure without the key of the CA. */
export function checkRevocable(draft: Draft, plan: Plan, app: string): void {
  try {
    signerOf(draft, "ca");
  } catch (error) {
    const remedy = `To end the key's rights without the CA, run "quorate user delete ${userOf(plan, app)}"`;
    throw cliError(`nothing is revoked: ${failureText(error)}. ${remedy}`);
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
    noteSerial(draft, appLeaf(plan, app));
  } catch (error) {
    context.host.error(`Warning: ${failureText(error)}; the revocation list may lack that certificate\n`);
  }
  await save(draft, context);
  await moveAway(draft, `apps/${app}`);
}

/** Gives the application a new user, key and certificate in the directory. */
export function revoke(draft: Draft, plan: Plan, app: string): Plan {
  revokeUser(draft, plan, userOf(plan, app));
  const users = new Map(plan.users).set(app, [...(plan.users.get(app) ?? [app]), `${app}@${newTag()}`]);
  const next = { ...plan, users };
  draft.set(planFile, planText(next));
  replaceKey(draft, appLeaf(next, app));
  addApp(draft, next, app);
  addFolders(draft, next, "none");
  return next;
}

/** Gives the roles and the limit of each revoked user to its successor, and deletes it. A restore can bring such a user back. */
export async function replaceUsers({ auth, limits }: QuorateClient, plan: Plan): Promise<void> {
  for (const [app, names] of plan.users) {
    const user = userOf(plan, app);
    await usersOf(auth, plan, app);
    for (const revoked of names.slice(0, -1)) {
      const found = await ignoreAuthProblem("user-not-found", auth.userGet(revoked));
      if (found === undefined) continue;
      await ignoreAuthProblem("user-exists", auth.userAdd(user, { noPassword: true }));
      for (const role of found.roles) await auth.userGrantRole(user, role);
      for (const { limit } of (await limits.list()).limits) {
        if (limit?.subject?.$case !== "user" || limit.subject.value !== revoked) continue;
        await limits.set(
          { user },
          { keys: limit.keys, bytes: limit.bytes, requestsPerSecond: limit.requestsPerSecond },
        );
        await limits.remove({ user: revoked });
      }
      await ignoreAuthProblem("user-not-found", auth.userDelete(revoked));
    }
  }
}

/** The application's users in the cluster. Errors: CliFailure if another copy of the directory has made one. */
export async function usersOf(auth: Auth, plan: Plan, app: string): Promise<readonly string[]> {
  const users = (await auth.userList()).users.filter((user) => appOf(user) === app);
  const unknown = users.find((user) => user !== app && !plan.users.get(app)?.includes(user));
  if (unknown === undefined) return users;
  throw cliError(
    `${app} was revoked, and is ${unknown} now, which this copy of the directory lacks. ${staleAdvice}`,
  );
}

/** True if the directory has issued a certificate for that name. Its record stays when the folder is deleted; 0.6.0 has kept only the folder. */
export function hasHadCertificate(draft: Draft, { users }: Plan, app: string): boolean {
  return users.has(app) || draft.has(`serials/${app}`) || draft.has(`apps/${app}/client.crt`);
}

/** Recovers the apps of a lost directory: writes a folder for each user that has the role of its own name, as `setup app` creates it. */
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
  for (const app of apps) addApp(draft, next, app);
  return next;
}

/** Errors: CliFailure. */
export function checkAppName(name: string): void {
  checkName("application", name);
  if (name === "root") throw badArguments("an application cannot be called root, who may do everything");
}

function isAppName(name: string): boolean {
  try {
    checkAppName(name);
    return true;
  } catch {
    return false;
  }
}
