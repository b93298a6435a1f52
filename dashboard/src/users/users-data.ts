/** Users, roles and limits of the cluster. */

import { fromBase64, prefixEnd, sameBytes, shownKey, toBase64, utf8 } from "../api/bytes.js";
import { call } from "../api/gateway.js";
import { inBatches } from "../api/in-batches.js";

export interface User {
  readonly name: string;
  readonly roles: readonly string[];
}

export type Access = "READ" | "WRITE" | "READWRITE";

export interface Permission {
  readonly access: Access;
  readonly key: Uint8Array;
  /** The end of the range; empty for a single key. */
  readonly end: Uint8Array;
}

export interface Role {
  readonly name: string;
  readonly permissions: readonly Permission[];
}

export interface Users {
  /** True if authentication is on. Otherwise everybody may do everything. */
  readonly isEnabled: boolean;
  readonly users: readonly User[];
  readonly roles: readonly Role[];
}

/** Errors: GatewayError. */
export async function loadUsers(signal: AbortSignal): Promise<Users> {
  const [status, { users = [] }, { roles = [] }] = await Promise.all([
    call<{ enabled?: boolean }>("auth/status", {}, { signal }),
    call<{ users?: readonly string[] }>("auth/user/list", {}, { signal }),
    call<{ roles?: readonly string[] }>("auth/role/list", {}, { signal }),
  ]);
  return {
    isEnabled: status.enabled ?? false,
    users: await inBatches(users, async (name) => {
      const answer = await call<{ roles?: readonly string[] }>("auth/user/get", { name }, { signal });
      return { name, roles: answer.roles ?? [] };
    }),
    roles: await inBatches(roles, (name) => loadRole(name, signal)),
  };
}

/** Errors: GatewayError. */
export async function loadRole(role: string, signal: AbortSignal): Promise<Role> {
  const { perm = [] } = await call<{
    perm?: readonly { readonly permType?: Access; readonly key?: string; readonly range_end?: string }[];
  }>("auth/role/get", { role }, { signal });
  return {
    name: role,
    permissions: perm.map(({ permType = "READ", key, range_end }) => ({
      access: permType,
      key: fromBase64(key),
      end: fromBase64(range_end),
    })),
  };
}

/** All keys with a prefix, or one key. */
export function permissionFor(access: Access, text: string, isPrefix: boolean): Permission {
  const key = utf8(text);
  // An empty key stands for the first one.
  const from = key.length === 0 ? Uint8Array.of(0) : key;
  return { access, key: from, end: isPrefix ? prefixEnd(key) : new Uint8Array() };
}

export function keysText({ key, end }: Permission): string {
  const isOpen = end.length === 1 && end[0] === 0;
  if (end.length === 0) return shownKey(key);
  if (isOpen && key.length <= 1 && (key[0] ?? 0) === 0) return "all keys";
  if (sameBytes(end, prefixEnd(key))) return `${shownKey(key)}…`;
  return isOpen ? `from ${shownKey(key)} on` : `from ${shownKey(key)} to before ${shownKey(end)}`;
}

export function permissionJson({ access, key, end }: Permission) {
  return { permType: access, key: toBase64(key), range_end: toBase64(end) };
}

/** A user, or a prefix in base64. */
type LimitSubject = { readonly user: string } | { readonly prefix: string };

export interface Limit {
  readonly subject: LimitSubject;
  /** The name to display. */
  readonly name: string;
  /** Undefined: no limit. */
  readonly keysMax: number | undefined;
  readonly bytesMax: number | undefined;
  readonly requestsMax: number | undefined;
  readonly keys: number;
  readonly bytes: number;
}

interface JsonLimit {
  readonly user?: string;
  readonly prefix?: string;
  readonly keys?: string;
  readonly bytes?: string;
  readonly requests_per_second?: string;
}

/** Errors: GatewayError. */
export async function loadLimits(signal: AbortSignal): Promise<readonly Limit[]> {
  const { limits = [] } = await call<{
    limits?: readonly { readonly limit: JsonLimit; readonly keys?: string; readonly bytes?: string }[];
  }>("limits/list", {}, { signal });
  return limits.map(({ limit, keys = "0", bytes = "0" }) => ({
    subject: limit.user === undefined ? { prefix: limit.prefix ?? "" } : { user: limit.user },
    name: limit.user === undefined ? `${shownKey(fromBase64(limit.prefix))}…` : `user ${limit.user}`,
    keysMax: numberOf(limit.keys),
    bytesMax: numberOf(limit.bytes),
    requestsMax: numberOf(limit.requests_per_second),
    keys: Number(keys),
    bytes: Number(bytes),
  }));
}

function numberOf(text: string | undefined): number | undefined {
  return text === undefined ? undefined : Number(text);
}

/** The maxima of a limit. An undefined field means no limit. */
interface Maxima {
  readonly keys?: number | undefined;
  readonly bytes?: number | undefined;
  readonly requests_per_second?: number | undefined;
}

/** Replaces the limit of a user or a prefix. One without numbers removes it. Errors: GatewayError. */
export async function setLimit(subject: LimitSubject, maxima: Maxima): Promise<void> {
  await call("limits/set", { ...subject, ...maxima });
}
