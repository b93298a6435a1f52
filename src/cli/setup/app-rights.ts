/** The role and the user of an application. Both have its name, until a revocation replaces the user. */
import { bytesAsText } from "../../base/text/printed-text.js";
import { type KeyRange, toKeyRange } from "../../client/bytes.js";
import { AuthError, type AuthProblem } from "../../client/errors.js";
import type { Auth } from "../../client/index.js";
import { isDnsName } from "../../client/recipes/service-address.js";
import { type KeySelector, serviceFormats } from "../../client/recipes/service-formats.js";
import { defaultFormats } from "../../client/recipes/services.js";
import { type Permission, Permission_Type } from "../../gen/auth.js";
import { cliError } from "../failure.js";

/**
 * The service whose gRPC entries have this prefix: "shop" for "shop/" and "shop". Undefined if DNS could not have that name, or if another
 * prefix would share its records, as "shop/" would those of "Shop" and "pay.shop".
 */
export function serviceOf(prefix: string): string | undefined {
  const name = prefix.replace(/\/$/, "");
  return isDnsName(name) && !/[A-Z.]/.test(name) ? name : undefined;
}

/** A service is registered in several formats at once, so the prefix of one brings the keys of the others. */
export function keysOf(prefixes: readonly string[]): readonly KeySelector[] {
  const formats = serviceFormats(defaultFormats, {});
  return [...new Set(prefixes)].flatMap((prefix) => {
    const service = serviceOf(prefix);
    const entries = service === undefined ? [] : formats.flatMap((format) => format.selectors(service));
    return [{ key: prefix, prefix: true }, ...entries.filter(({ key }) => !key.startsWith(prefix))];
  });
}

interface App {
  readonly name: string;
  readonly user: string;
  readonly keys: readonly KeySelector[];
  /** True if the app has a certificate already; false if one is about to be issued. */
  readonly isKnown: boolean;
}

/**
 * Adds what is missing. It refuses a name that seems to be another application's, whose keys the two would then share. Returns true if it
 * has changed something. Errors: CliFailure, QuorateClientError.
 */
export async function grantRights(
  auth: Auth,
  { name, user: userName, keys, isKnown }: App,
): Promise<boolean> {
  const role = await ignoreAuthProblem("role-not-found", auth.roleGet(name));
  const user = await ignoreAuthProblem("user-not-found", auth.userGet(userName));
  const granted = role?.perm ?? [];
  const wanted = keys.map((selector) => toKeyRange(selector.key, selector));
  const missing = wanted.filter((range) => !granted.some((one) => permits(one, range)));
  const others = granted.filter((one) => !wanted.some((range) => permits(one, range)));
  const otherRoles = user?.roles.filter((one) => one !== name) ?? [];
  if (others.length > 0 && (missing.length > 0 || !isKnown)) {
    const shown = others.map(({ key }) => JSON.stringify(bytesAsText(key))).join(", ");
    throw cliError(
      `the role ${name} has other permissions, for ${shown}. Choose another name, list all its prefixes with --prefix, ` +
        `or change the role with "quorate role grant-permission" and "revoke-permission"`,
    );
  }
  if (otherRoles.length > 0 && !isKnown)
    throw cliError(
      `the user ${name} has other roles: ${otherRoles.join(", ")}. Choose another name, or revoke them`,
    );
  const holders = role !== undefined && missing.length > 0 ? await otherHolders(auth, name, userName) : [];
  if (holders.length > 0)
    throw cliError(
      `the role ${name} would give its new rights to ${holders.join(", ")} too. Choose another name`,
    );
  const hasRole = user?.roles.includes(name) === true;
  if (role === undefined) await ignoreAuthProblem("role-exists", auth.roleAdd(name));
  for (const range of missing) await auth.roleGrantPermission(name, "readwrite", range.key, range);
  if (user === undefined)
    await ignoreAuthProblem("user-exists", auth.userAdd(userName, { noPassword: true }));
  if (!hasRole) await auth.userGrantRole(userName, name);
  return missing.length > 0 || !hasRole;
}

async function otherHolders(auth: Auth, role: string, own: string): Promise<readonly string[]> {
  const holders: string[] = [];
  for (const user of (await auth.userList()).users)
    if (user !== own && (await auth.userGet(user)).roles.includes(role)) holders.push(user);
  return holders;
}

/** True if this is the permission to read and write exactly that range. */
function permits({ permType, key, rangeEnd }: Permission, range: KeyRange): boolean {
  const isSame = Buffer.compare(key, range.key) === 0 && Buffer.compare(rangeEnd, range.rangeEnd) === 0;
  return isSame && permType === Permission_Type.READWRITE;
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
