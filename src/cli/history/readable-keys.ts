/** The keys that the caller may read. A member refuses a range as a whole, so a restricted user must name its own ranges. */
import { X509Certificate } from "node:crypto";
import { emptyBytes, latin1ToBytes, zeroByte } from "../../base/bytes.js";
import {
  type KeyInterval,
  KeySet,
  type KeySpan,
  keyAfter,
  oneKey,
  prefixSpan,
  rangeOf,
} from "../../base/collections/key-interval.js";
import { PermissionType } from "../../client/index.js";
import { isDenied } from "../exchange/calls.js";
import { cliError } from "../failure.js";
import type { Session } from "../session.js";

export interface ReadableKeys {
  /** The ranges, in ascending order. No two overlap, and there is at least one. */
  readonly spans: readonly KeySpan[];
  /** True if there are keys that the user may not read. */
  readonly isRestricted: boolean;
}

/** Errors: CliFailure, QuorateClientError. */
export async function readableKeys(session: Session): Promise<ReadableKeys> {
  const { kv, auth } = session.client();
  try {
    await kv.get(emptyBytes, { prefix: true, countOnly: true });
    return { spans: [prefixSpan(emptyBytes)], isRestricted: false };
  } catch (error) {
    if (!isDenied(error)) throw error;
  }
  const user = userName(session);
  if (user === undefined)
    throw cliError("this user may not read all keys: name a key, or a prefix with --prefix");
  const roles = await Promise.all((await auth.userGet(user)).roles.map((role) => auth.roleGet(role)));
  const readable = roles
    .flatMap(({ perm }) => perm)
    .filter(({ permType }) => permType !== PermissionType.WRITE);
  const spans = new KeySet(readable.map(rangeOf)).ranges.map(spanOf);
  if (spans.length === 0) throw cliError("this user may read no key");
  return { spans, isRestricted: true };
}

export function spanOf({ start, end }: KeyInterval): KeySpan {
  // A permission for one key covers no range, however short.
  if (end === keyAfter(start)) return oneKey(latin1ToBytes(start));
  return { key: latin1ToBytes(start), rangeEnd: end === undefined ? zeroByte : latin1ToBytes(end) };
}

/** Undefined for the holder of a token. */
function userName(session: Session): string | undefined {
  const user = session.withoutLogin().credentials?.user;
  const certificate = session.tls?.certPem;
  if (user !== undefined || certificate === undefined) return user;
  return [new X509Certificate(certificate).toLegacyObject().subject.CN].flat().at(-1);
}
