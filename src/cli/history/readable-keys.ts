/** The keys that the caller may read. A member refuses a range as a whole, so a restricted user must name its own ranges. */
import { X509Certificate } from "node:crypto";
import { emptyBytes } from "../../base/bytes.js";
import { type KeySpan, prefixSpan } from "../../base/collections/key-interval.js";
import { joinedSpans } from "../../client/changes/history.js";
import { isDenied } from "../../client/errors.js";
import { PermissionType } from "../../client/index.js";
import { cliError } from "../failure.js";
import type { Session } from "../session.js";

export interface ReadableKeys {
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
  const spans = joinedSpans(readable);
  if (spans.length === 0) throw cliError("this user may read no key");
  return { spans, isRestricted: true };
}

/** Undefined for the holder of a token. */
function userName(session: Session): string | undefined {
  const user = session.withoutLogin().credentials?.user;
  const certificate = session.tls?.certPem;
  if (user !== undefined || certificate === undefined) return user;
  return [new X509Certificate(certificate).toLegacyObject().subject.CN].flat().at(-1);
}
