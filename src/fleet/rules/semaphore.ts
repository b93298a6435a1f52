/**
 * The semaphores of airlock and of Flatcar's locksmith: where they lie in the store, and how their values look. Both programs
 * are written in Go and search the holders in byte order, so order and escapes are Go's.
 */
import { compareBytes, utf8Bytes } from "../../base/bytes.js";

/** A key of the store. */
export interface Pair {
  readonly key: string;
  readonly value: string;
  readonly modRevision: number;
}

/** The machines that may reboot, at most `slots` at once. There can be more holders after `slots` was lowered. */
export interface Semaphore {
  readonly slots: number;
  /** Ids of machines, in byte order. */
  readonly holders: readonly string[];
}

/** A value in the store that is damaged, or that another program wrote. The message names the key. */
export class RebootDataError extends Error {
  override readonly name = "RebootDataError";
}

/** All keys of airlock, and those that quorate adds. */
export const airlockPrefix = "com.coreos.airlock/";
export const groupsPrefix = `${airlockPrefix}groups/`;
export const locksmithPrefix = "coreos.com/updateengine/rebootlock/";

export function airlockFolder(group: string): string {
  return `${groupsPrefix}${escapeQuery(group)}/`;
}

export function airlockKey(group: string): string {
  return `${airlockFolder(group)}v1/semaphore`;
}

/** `group` is "" for machines without a group. */
export function locksmithKey(group: string): string {
  return `${locksmithPrefix}${group === "" ? "" : `groups/${escapeQuery(group)}/`}semaphore`;
}

/** Returns the group of a semaphore's key, or undefined if it is another key. */
export function groupOfKey(
  key: string,
): { readonly kind: "airlock" | "locksmith"; readonly group: string } | undefined {
  const airlock = /^com\.coreos\.airlock\/groups\/([^/]+)\/v1\/semaphore$/.exec(key);
  if (airlock !== null) return { kind: "airlock", group: unescapeQuery(airlock[1]!) };
  const locksmith = /^coreos\.com\/updateengine\/rebootlock\/(?:groups\/([^/]+)\/)?semaphore$/.exec(key);
  if (locksmith !== null) return { kind: "locksmith", group: unescapeQuery(locksmith[1] ?? "") };
  return undefined;
}

/** Go's `url.QueryEscape`. `text` has no lone surrogates (identity.ts refuses them). */
export function escapeQuery(text: string): string {
  return encodeURIComponent(text)
    .replace(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`)
    .replaceAll("%20", "+");
}

export function unescapeQuery(text: string): string {
  try {
    return decodeURIComponent(text.replaceAll("+", "%20"));
  } catch {
    return text;
  }
}

/** Errors: RebootDataError. */
export function parseAirlock(key: string, value: string): Semaphore {
  const { total_slots, holders } = parseObject(key, value);
  return { slots: integer(key, total_slots), holders: ids(key, holders) };
}

export function airlockValue({ slots, holders }: Semaphore): string {
  return goJson({ total_slots: slots, holders });
}

/** The machines that hold a slot in any of airlock's groups. Errors: RebootDataError. */
export function allHolders(pairs: readonly Pair[]): readonly string[] {
  return pairs.flatMap(({ key, value }) =>
    groupOfKey(key)?.kind === "airlock" ? parseAirlock(key, value).holders : [],
  );
}

/** Errors: RebootDataError. */
export function parseLocksmith(key: string, value: string): Semaphore {
  const { max, holders } = parseObject(key, value);
  return { slots: integer(key, max), holders: ids(key, holders) };
}

export function locksmithValue({ slots, holders }: Semaphore): string {
  // Locksmith starts with null, as Go writes a list that was never set.
  return goJson({
    semaphore: slots - holders.length,
    max: slots,
    holders: holders.length === 0 ? null : holders,
  });
}

export function withHolder(semaphore: Semaphore, id: string): Semaphore {
  return { ...semaphore, holders: sorted([...semaphore.holders, id]) };
}

export function withoutHolder(semaphore: Semaphore, id: string): Semaphore {
  return { ...semaphore, holders: semaphore.holders.filter((holder) => holder !== id) };
}

/** Errors: RebootDataError. */
export function parseObject(key: string, value: string): Readonly<Record<string, unknown>> {
  let parsed: unknown;
  try {
    parsed = JSON.parse(value);
  } catch {
    throw new RebootDataError(`the value of ${key} is no JSON`);
  }
  if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed))
    throw new RebootDataError(`the value of ${key} is no JSON object`);
  return parsed as Readonly<Record<string, unknown>>;
}

function integer(key: string, value: unknown): number {
  if (!Number.isSafeInteger(value)) throw new RebootDataError(`${key} has no valid number of slots`);
  return value as number;
}

function ids(key: string, value: unknown): readonly string[] {
  const list = value ?? [];
  if (!Array.isArray(list) || !list.every((id) => typeof id === "string"))
    throw new RebootDataError(`${key} has no valid list of holders`);
  return sorted(list);
}

function sorted(list: readonly string[]): readonly string[] {
  return [...new Set(list)].sort((a, b) => compareBytes(utf8Bytes(a), utf8Bytes(b)));
}

/** Go escapes these characters, so that the text is safe inside HTML. */
function goJson(value: object): string {
  return JSON.stringify(value).replace(
    /[<>&\u2028\u2029]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
