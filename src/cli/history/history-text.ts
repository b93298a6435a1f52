/** What `history` prints, for people and as JSON. Users' text is escaped, so it can neither start a line nor control the terminal. */
import { base64Text } from "../../base/bytes.js";
import { hexId, printableName } from "../../base/go/format.js";
import { bytesAsText, escapeControls } from "../../base/text/printed-text.js";
import { strictText } from "../../base/text/readable-text.js";
import type { KeyChange } from "../../client/changes/change-source.js";
import { isRough, type RevisionTime } from "../../client/changes/revision-times.js";
import { kindOf, pastVerbs, type Summary } from "../../client/changes/summaries.js";
import type { AuditLine } from "../../extensions/audit/line.js";
import type { KeyValue } from "../../gen/kv.js";
import { revisionTimeText } from "./revision-times.js";

/** When a revision was made, and by which call, as far as that is known. */
export interface Origin {
  readonly revision: bigint;
  readonly timeMs: number | undefined;
  /** What the members have noted. It counts if neither the source nor the audit log has the time. */
  readonly noted: RevisionTime | undefined;
  readonly call: AuditLine | undefined;
}

function timeOf({ timeMs, noted, call }: Origin): RevisionTime | undefined {
  const knownMs = call === undefined ? timeMs : Date.parse(call.time);
  return knownMs === undefined ? noted : { earliestMs: knownMs, latestMs: knownMs };
}

function timeText(origin: Origin): string | undefined {
  const time = timeOf(origin);
  return time && revisionTimeText(time);
}

/** A rough time has its bounds instead of `time`. */
function timeFields(origin: Origin) {
  const time = timeOf(origin);
  const rough = time !== undefined && isRough(time) ? time : undefined;
  const text = (ms: number | undefined) => (ms === undefined ? undefined : new Date(ms).toISOString());
  return {
    time: rough === undefined ? timeText(origin) : undefined,
    earliestTime: text(rough?.earliestMs),
    latestTime: text(rough?.latestMs),
  };
}

function whoText({ call }: Origin): string | undefined {
  if (call === undefined) return undefined;
  if (call.way === "inside") return "(member)";
  return escapeControls([call.user ?? call.certificate, call.from].filter(Boolean).join(" at "));
}

/** A table whose rows are printed as they come, so a column can only grow. */
export class SummaryTable {
  private widths: readonly number[] = [];

  constructor(private readonly hasAuthors: boolean) {}

  /** The first text begins with the headings. */
  text(rows: readonly { readonly summary: Summary; readonly origin: Origin }[]): string {
    const cells = rows.map(({ summary, origin }) => [
      String(origin.revision),
      timeText(origin) ?? "-",
      whoText(origin) ?? "-",
      summary.describe(printableName),
    ]);
    if (this.widths.length === 0) cells.unshift(["REVISION", "TIME", "WHO", "CHANGE"]);
    const lines = this.hasAuthors ? cells : cells.map((line) => line.toSpliced(2, 1));
    this.widths = lines[0]!
      .slice(0, -1)
      .map((_, at) => Math.max(this.widths[at] ?? 0, ...lines.map((line) => line[at]!.length)));
    return lines
      .map((line) => `${line.map((cell, at) => cell.padEnd(this.widths[at] ?? 0)).join("  ")}\n`)
      .join("");
  }
}

export function headingText(origin: Origin): string {
  return `${[`Revision ${origin.revision}`, timeText(origin), whoText(origin)].filter(Boolean).join("  ")}\n`;
}

/** The key, and below it the old and the new value, as in a diff. */
export function changeText(change: KeyChange): string {
  const valueText = (sign: string, kv: KeyValue | undefined): string => {
    if (kv === undefined) return "";
    const lease = kv.lease === 0n ? "" : `    with lease ${hexId(kv.lease, 16)}\n`;
    return `  ${sign} ${escapeControls(bytesAsText(kv.value))}\n${lease}`;
  };
  return `${pastVerbs[kindOf(change)]} ${printableName(change.key)}\n${valueText("-", change.before)}${valueText("+", change.after)}`;
}

export function originFields(origin: Origin) {
  const { user, certificate, from } = origin.call ?? {};
  return { revision: Number(origin.revision), ...timeFields(origin), user, certificate, from };
}

/** `prefix`: what all keys begin with. */
export function summaryFields({ counts, deletedLeased, prefix: bytes }: Summary) {
  const [prefix, prefixBase64] = textOrBase64(bytes);
  return {
    created: counts.create,
    changed: counts.change,
    deleted: counts.delete,
    deletedLeased,
    prefix,
    prefixBase64,
  };
}

export function changeFields({ key: bytes, before, after }: KeyChange) {
  const [key, keyBase64] = textOrBase64(bytes);
  return { key, keyBase64, before: before && valueFields(before), after: after && valueFields(after) };
}

function valueFields(kv: KeyValue) {
  const [value, valueBase64] = textOrBase64(kv.value);
  return { value, valueBase64, lease: kv.lease === 0n ? undefined : hexId(kv.lease, 16) };
}

/** As in an export, only bytes that are not UTF-8 are base64. */
function textOrBase64(bytes: Uint8Array): readonly [text: string | undefined, base64: string | undefined] {
  const text = strictText(bytes);
  return [text, text === undefined ? base64Text(bytes) : undefined];
}
