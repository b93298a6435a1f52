/** The keys of the requests in the log, for the audit log and the log of slow requests. */
import type { Revision } from "../../base/brand.js";
import type { KeySpan } from "../../base/collections/key-interval.js";
import { requestRow } from "./request-table.js";
import type { ApplyResult } from "./result.js";

/** The keys that a request names, and the first one of each range. */
export function namedKeys(field: number, body: Uint8Array): readonly Uint8Array[] {
  const keys = requestRow(field)?.keys ?? "none";
  return keys === "none" ? [] : keys.named(body);
}

export interface ChangedKeys {
  /** Holds at least one span. */
  readonly spans: readonly KeySpan[];
  /** How many keys of a large lease are not among them. */
  readonly omitted?: number;
  /** Undefined if the result of the request does not say it. */
  readonly revision: Revision | undefined;
}

/** `result`: of this request. Returns undefined if it changed no key. */
export function changedKeys(field: number, body: Uint8Array, result: ApplyResult): ChangedKeys | undefined {
  const keys = requestRow(field)?.keys ?? "none";
  const spans = keys === "none" ? [] : keys.changed(body, result);
  if (spans.length === 0) return undefined;
  const change = { spans, revision: revisionOf(result) };
  return result.kind === "leaseRevoke" ? { ...change, omitted: result.keys.length - spans.length } : change;
}

function revisionOf(result: ApplyResult): Revision | undefined {
  switch (result.kind) {
    case "put":
      return result.put.revision;
    case "deleteRange":
      return result.deleteRange.revision;
    case "txn":
      return result.txn.revision;
    default:
      return "revision" in result ? result.revision : undefined;
  }
}
