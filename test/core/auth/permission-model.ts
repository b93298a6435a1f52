/**
 * What a request needs, and whether permissions allow it, in the plainest way. Tests and the simulator compare src/core/auth with it.
 */

import type { KeySpan } from "../../../src/base/collections/key-interval.js";
import type { RequestOp, TxnRequest } from "../../../src/core/mvcc/requests.js";
import { Permission_Type } from "../../../src/gen/auth.js";

const { READ, WRITE, READWRITE } = Permission_Type;

/** `key` and `end` in latin1. */
export interface ModelPermission {
  readonly key: string;
  readonly end: string;
  readonly type: Permission_Type;
}

/** One thing that a request does to keys. */
export interface Need {
  readonly type: Permission_Type;
  readonly span: KeySpan;
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");
/** Above every key of the tests. */
const last = "\xff\xff\xff";

export function spanOf(key: string, end: string): KeySpan {
  return { key: Buffer.from(key, "latin1"), rangeEnd: Buffer.from(end, "latin1") };
}

/** The first key above the range. */
function endOf({ key, rangeEnd }: KeySpan): string {
  const [start, end] = [text(key), text(rangeEnd)];
  if (end === "\0") return last;
  return end > start ? end : `${start}\0`;
}

function holds(span: KeySpan, at: string): boolean {
  return text(span.key) <= at && at < endOf(span);
}

/** A union of ranges has no gap in a range if it holds its start and every end of a permission that lies in it. */
export function isAllowed({ type, span }: Need, permissions: readonly ModelPermission[]): boolean {
  const spans = permissions
    .filter((held) => held.type === READWRITE || held.type === type)
    .map(({ key, end }) => spanOf(key, end));
  const points = [text(span.key), ...spans.map(endOf)].filter((point) => holds(span, point));
  return points.every((point) => spans.some((held) => holds(held, point)));
}

/** `leased`: the keys on each lease. */
export function needsOf(
  { compares, success, failure }: Pick<TxnRequest, "compares" | "success" | "failure">,
  leased: ReadonlyMap<bigint, readonly string[]>,
): readonly Need[] {
  const compared = compares.map((span) => ({ type: READ, span }));
  return [...compared, ...[...success, ...failure].flatMap((op) => needsOfOp(op, leased))];
}

function needsOfOp(op: RequestOp, leased: ReadonlyMap<bigint, readonly string[]>): readonly Need[] {
  if (op.kind === "txn") return needsOf(op.request, leased);
  if (op.kind === "none") return [];
  const { key } = op.request;
  if (op.kind === "range") return [{ type: READ, span: op.request }];
  const span = op.kind === "put" ? { key, rangeEnd: new Uint8Array() } : op.request;
  const needs = [{ type: WRITE, span }, ...(op.request.prevKv ? [{ type: READ, span }] : [])];
  const shared = op.kind === "put" ? (leased.get(op.request.lease) ?? []) : [];
  return [...needs, ...shared.map((other) => ({ type: WRITE, span: spanOf(other, "") }))];
}
