/** What the user who has logged in may do. Pages use it to leave out what cannot work; the cluster still checks each call. */
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { rangeOf } from "../../../src/base/collections/key-interval.js";
import { fullGrants, grantsOfRoles } from "../../../src/core/auth/grants.js";
import type { Role } from "../../../src/core/auth/records.js";
import { Permission_Type } from "../../../src/gen/auth.js";
import { prefixEnd, readableText, sameBytes, utf8 } from "./bytes.js";
import { client } from "./client.js";
import { usePolled } from "./polled.js";

interface OwnPermission {
  readonly key: Uint8Array;
  /** The end of the range; empty for a single key. */
  readonly end: Uint8Array;
  readonly mayRead: boolean;
  readonly mayWrite: boolean;
}

export interface Rights {
  /** Undefined while authentication is off. */
  readonly user: string | undefined;
  /** True with the role root, and while authentication is off. */
  readonly isAdmin: boolean;
  /** The permissions of the user's roles; empty for an admin. */
  readonly permissions: readonly OwnPermission[];
  /** `end` is that of a range, as in a request. */
  mayRead(key: Uint8Array, end?: Uint8Array): boolean;
  mayWrite(key: Uint8Array, end?: Uint8Array): boolean;
}

/** Each of these calls is an entry of the Raft log. */
const intervalMs = 30_000;
/** The first page waits for the roles, and they need a quorum. */
const timeoutMs = 3_000;

export const RightsContext = createContext(rightsOf(undefined, "all"));

export function useRights(): Rights {
  return useContext(RightsContext);
}

/** `prefix` if the user may read all its keys, and otherwise the longer prefixes that its permissions name. None begins with another. */
export function readablePrefixes({ mayRead, permissions }: Rights, prefix: string): readonly string[] {
  if (mayRead(utf8(prefix), prefixEnd(utf8(prefix)))) return [prefix];
  const granted = permissions
    .filter((one) => one.mayRead && sameBytes(one.end, prefixEnd(one.key)))
    .flatMap(({ key }) => readableText(key) ?? [])
    .filter((text) => text.startsWith(prefix));
  return [...new Set(granted)].filter(
    (text) => !granted.some((other) => other !== text && text.startsWith(other)),
  );
}

/** Returns undefined until the first attempt has ended. While the roles cannot be read, pages offer everything. */
export function useLoadedRights(user: string | undefined): Rights | undefined {
  const { value, error } = usePolled(
    async (signal) => (user === undefined ? "all" : loadRoles(user, signal)),
    intervalMs,
  );
  const isLoading = user !== undefined && value === undefined && error === undefined;
  return isLoading ? undefined : rightsOf(user, value ?? "all");
}

/** Users may look at themselves and at their roles. */
async function loadRoles(user: string, signal: AbortSignal): Promise<readonly Role[] | "all"> {
  const options = { signal, timeoutMs };
  const { roles } = await client.auth.userGet(user, options);
  if (roles.includes("root")) return "all";
  return Promise.all(
    roles.map(async (name) => ({
      name,
      permissions: (await client.auth.roleGet(name, options)).perm,
    })),
  );
}

function rightsOf(user: string | undefined, roles: readonly Role[] | "all"): Rights {
  const isAdmin = roles === "all";
  const grants = isAdmin ? fullGrants : grantsOfRoles(roles);
  // An empty key stands for the first one.
  const range = (key: Uint8Array, rangeEnd: Uint8Array = new Uint8Array()) =>
    rangeOf({ key: key.length === 0 ? Uint8Array.of(0) : key, rangeEnd });
  return {
    user,
    isAdmin,
    permissions: (isAdmin ? [] : roles)
      .flatMap(({ permissions }) => permissions)
      .map(({ key, rangeEnd, permType }) => ({
        key,
        end: rangeEnd,
        mayRead: permType !== Permission_Type.WRITE,
        mayWrite: permType !== Permission_Type.READ,
      })),
    mayRead: (key, end) => grants.mayRead(range(key, end)),
    mayWrite: (key, end) => grants.mayWrite(range(key, end)),
  };
}
