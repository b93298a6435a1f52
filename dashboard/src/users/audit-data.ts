/** The audit logs of all members as one list. Each member searches its own. */
import type { AuditLine, KeysText, KeyText } from "../../../src/extensions/audit/line.js";
import { toBase64 } from "../api/bytes.js";
import { loadCluster } from "../api/cluster.js";
import { Code, call, GatewayError } from "../api/gateway.js";
import { nameOf } from "../members/member-text.js";

export interface AuditQuery {
  /** The keys to search for. Undefined matches all calls, with or without keys. */
  readonly keys: { readonly key: Uint8Array; readonly end: Uint8Array } | undefined;
  /** The user to search for; empty matches all. */
  readonly user: string;
  /** Includes refused calls, and reads if they are logged. */
  readonly all: boolean;
}

export interface FoundCall extends AuditLine {
  /** The member that served the call. */
  readonly member: string;
}

export interface AuditResults {
  /** The newest first. */
  readonly calls: readonly FoundCall[];
  /** The position at which each member continues. Members that have searched their whole log are left out. */
  readonly next: Readonly<Record<string, string>>;
  /** Caveats to show with the results. */
  readonly notes: readonly string[];
  /** False: no member that answers has an audit log. */
  readonly hasLog: boolean;
}

interface JsonAuditPage {
  readonly has_log?: boolean;
  readonly lines?: readonly string[];
  readonly next?: string;
  readonly missing?: string;
  readonly unclear?: string;
}

/** Lines from each member at once. */
const pageLines = 50;

/** `before`: what was found until now. Errors: GatewayError if this user may not see the log, or no member answers. */
export async function searchAudit(
  { keys, user, all }: AuditQuery,
  before: AuditResults | undefined,
  signal: AbortSignal,
): Promise<AuditResults> {
  const { members } = await loadCluster(signal);
  const request = {
    key: keys && toBase64(keys.key),
    range_end: keys && toBase64(keys.end),
    user,
    all,
    limit: pageLines,
  };
  const notes: string[] = [...(before?.notes ?? [])];
  const next: Record<string, string> = {};
  let hasLog = before?.hasLog ?? false;
  const found = await Promise.all(
    members
      .filter(({ id }) => before === undefined || before.next[id] !== undefined)
      .map(async (member): Promise<readonly FoundCall[]> => {
        const name = nameOf(member);
        const answer = await searchMember(
          member.urls[0],
          { ...request, from: before?.next[member.id] },
          signal,
        );
        if (typeof answer === "string") notes.push(`${name}: ${answer}`);
        else if (answer.has_log) {
          hasLog = true;
          if (answer.next) next[member.id] = answer.next;
          notes.push(...notesOf(name, answer));
        } else notes.push(`${name} keeps no audit log`);
        const lines = typeof answer === "string" ? [] : (answer.lines ?? []);
        return lines.map((line) => ({ ...(JSON.parse(line) as AuditLine), member: name }));
      }),
  );
  const calls = [...(before?.calls ?? []), ...found.flat()];
  return {
    calls: calls.sort((a, b) => (a.time < b.time ? 1 : -1)),
    next,
    notes: [...new Set(notes)],
    hasLog,
  };
}

/** Returns the reason as text if this member does not answer. */
async function searchMember(
  endpoint: string | undefined,
  request: object,
  signal: AbortSignal,
): Promise<JsonAuditPage | string> {
  if (endpoint === undefined) return "it has not started yet";
  try {
    return await call<JsonAuditPage>("audit/search", request, { endpoint, signal });
  } catch (error) {
    if (!(error instanceof GatewayError)) throw error;
    if (error.code === Code.PermissionDenied)
      throw new GatewayError("Only users with the role root may read the audit log", error.code);
    return error.message;
  }
}

function notesOf(name: string, { missing = "0", unclear = "0" }: JsonAuditPage): readonly string[] {
  return [
    ...(missing === "0" ? [] : [`${name} has lost ${missing} lines, because its disk was too slow or full`]),
    ...(unclear === "0"
      ? []
      : [`${unclear} calls to ${name} may be about this key, but the log does not name all their keys`]),
  ];
}

/** Names the caller of an audited call. */
export function whoText({ user, certificate, way }: AuditLine): string {
  return user ?? certificate ?? (way === "inside" ? "the member itself" : "somebody without a name");
}

/** "/etcdserverpb.KV/Put" → "Put" */
export function callText({ call: path }: AuditLine): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** Describes the subject of an audited call. */
export function aboutText({ about = {}, keys = [], reads = [], moreKeys }: AuditLine): string {
  const subject = Object.entries(about).map(([name, value]) => `${name} ${keysText(value)}`);
  const named = [...keys, ...reads].map(keysText);
  return [...subject, ...named, ...(moreKeys === undefined ? [] : [`and ${moreKeys} more`])].join(", ");
}

function keysText(keys: KeysText): string {
  if (typeof keys === "string" || !("from" in keys)) return keyText(keys);
  return `${keyText(keys.from)} to ${keys.to === undefined ? "the last key" : `before ${keyText(keys.to)}`}`;
}

function keyText(key: KeyText): string {
  if (typeof key !== "string" && "startsWith" in key) return `${keyText(key.startsWith)}…`;
  return typeof key === "string" ? key : `base64:${key.base64}`;
}
