/** The role and the user of an application. Both have its name, until a revocation replaces the user. */
import { utf8Text } from "../../base/bytes.js";
import { KeySet, rangeOf } from "../../base/collections/key-interval.js";
import { bytesAsText } from "../../base/text/printed-text.js";
import { toKeyRange } from "../../client/bytes.js";
import { AuthError, type AuthProblem } from "../../client/errors.js";
import type { Auth, QuorateClient } from "../../client/index.js";
import { airlockPrefix } from "../../fleet/rules/semaphore.js";
import { type Permission, Permission_Type } from "../../gen/auth.js";
import { cliError } from "../failure.js";
import { type AppUse, type Grant, grantsOf, healthGrantsOf } from "./app-grants.js";
import { requireOwnUsers } from "./own-users.js";

interface App {
  readonly name: string;
  readonly user: string;
  /** What the command names. */
  readonly use: AppUse;
  /** True if the app has a certificate already; false if one is about to be issued. */
  readonly isKnown: boolean;
}

export interface AppRights {
  /** With the default prefix, if that applies. */
  readonly use: AppUse;
  /** True if the role has permissions beside those. */
  readonly hasMore: boolean;
  readonly isChanged: boolean;
}

/**
 * Adds what is missing, and takes nothing away. It refuses a name that seems to be another application's, whose keys the two would then share.
 * Errors: CliFailure, QuorateClientError.
 */
export async function grantRights(client: QuorateClient, app: App): Promise<AppRights> {
  const { auth } = client;
  const { name, user: userName, isKnown } = app;
  const role = await ignoreAuthProblem("role-not-found", auth.roleGet(name));
  const user = await ignoreAuthProblem("user-not-found", auth.userGet(userName));
  const granted = role?.perm ?? [];
  const prefixes = prefixesIn(granted);
  const use = withDefault(app, !isKnown || granted.length === 0 || prefixes.includes(`${name}/`));
  const named = grantsOf(use);
  // These only complete what the application may do already.
  const implied = isKnown ? prefixes.flatMap(healthGrantsOf) : [];
  const missing = lacking([...named, ...implied], granted);
  const others = granted.filter((one) => !named.some((grant) => isSame(one, permissionOf(grant))));
  const isNewPrefix = (key: string) =>
    lacking([{ key, prefix: true, access: "readwrite" }], granted).length > 0;
  if (!isKnown && others.length > 0)
    throw nameInUse(
      name,
      others.map(({ key }) => bytesAsText(key)),
      "repeat all the options that made it",
    );
  if (prefixes.length > 0 && isKnown && use.prefixes.length > 0 && use.prefixes.every(isNewPrefix))
    throw nameInUse(name, prefixes, "list one of those with --prefix too");
  const otherRoles = user?.roles.filter((one) => one !== name) ?? [];
  if (otherRoles.length > 0 && !isKnown)
    throw cliError(
      `the user ${name} has other roles: ${otherRoles.join(", ")}. Choose another name, or revoke them`,
    );
  const isWider = lacking(missing, [...granted, ...implied.map(permissionOf)]).length > 0;
  const holders = role !== undefined && isWider ? await otherHolders(auth, name, userName) : [];
  if (holders.length > 0)
    throw cliError(
      `the role ${name} would give its new rights to ${holders.join(", ")} too. Choose another name`,
    );
  if (missing.length > 0) await requireOwnUsers(client, "run this command there first");
  const hasRole = user?.roles.includes(name) === true;
  if (role === undefined) await ignoreAuthProblem("role-exists", auth.roleAdd(name));
  for (const grant of missing) {
    // A grant replaces the permission for the same range.
    const keepsWrite = granted.some((one) => isSame(one, { ...permissionOf(grant), permType: WRITE }));
    await auth.roleGrantPermission(name, keepsWrite ? "readwrite" : grant.access, grant.key, {
      prefix: grant.prefix,
    });
  }
  if (user === undefined)
    await ignoreAuthProblem("user-exists", auth.userAdd(userName, { noPassword: true }));
  if (!hasRole) await auth.userGrantRole(userName, name);
  return { use, hasMore: others.length > 0, isChanged: missing.length > 0 || !hasRole };
}

/** An application whose keys or services are named gets only those, so one that only reads can write nothing. */
function withDefault({ name, use }: App, mayApply: boolean): AppUse {
  const namesKeys = [use.prefixes, use.reads, use.registers, use.resolves].some((list) => list.length > 0);
  return namesKeys || !mayApply ? use : { ...use, prefixes: [`${name}/`] };
}

function nameInUse(name: string, keys: readonly string[], remedy: string): Error {
  return cliError(
    `the role ${name} has other permissions, for ${keys.map((key) => JSON.stringify(key)).join(", ")}. ` +
      `Choose another name, ${remedy}, or change the role with "quorate role grant-permission" and "revoke-permission"`,
  );
}

const { READ, WRITE, READWRITE } = Permission_Type;

function permissionOf({ key, prefix, access }: Grant): Permission {
  return { ...toKeyRange(key, { prefix }), permType: access === "read" ? READ : READWRITE };
}

function isSame(one: Permission, other: Permission): boolean {
  const isSameRange =
    Buffer.compare(one.key, other.key) === 0 && Buffer.compare(one.rangeEnd, other.rangeEnd) === 0;
  return isSameRange && one.permType === other.permType;
}

/** The prefixes of an application's own data. */
function prefixesIn(granted: readonly Permission[]): readonly string[] {
  return granted.flatMap((one) => {
    const key = utf8Text(one.key);
    const isPrefix = isSame(one, permissionOf({ key, prefix: true, access: "readwrite" }));
    return isPrefix && !key.startsWith(airlockPrefix) ? [key] : [];
  });
}

/** The grants that neither the permissions nor the grants before them cover. */
function lacking(grants: readonly Grant[], granted: readonly Permission[]): readonly Grant[] {
  const held = [...granted];
  return grants.filter((grant) => {
    const wanted = permissionOf(grant);
    const enough = held.filter(({ permType }) => permType === READWRITE || permType === wanted.permType);
    held.push(wanted);
    return !new KeySet(enough.map(rangeOf)).holds(rangeOf(wanted));
  });
}

async function otherHolders(auth: Auth, role: string, own: string): Promise<readonly string[]> {
  const holders: string[] = [];
  for (const user of (await auth.userList()).users)
    if (user !== own && (await auth.userGet(user)).roles.includes(role)) holders.push(user);
  return holders;
}

export function ignoreAuthProblem<Answer>(
  problem: AuthProblem,
  call: Promise<Answer>,
): Promise<Answer | undefined> {
  return call.catch((error: unknown) => {
    if (error instanceof AuthError && error.problem === problem) return undefined;
    throw error;
  });
}
