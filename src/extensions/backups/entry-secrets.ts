/**
 * What lets the reader of a log entry log in: the simple token in a login, and a password. Our members log no password, but etcd 3.4 did, and
 * later releases do if a client sends one beside its hash.
 *
 * A secret is overwritten by a field of the same length that no release knows. The entry then has the same effect on a restored store: a login
 * without a token is that of a JWT, and a restore never hashes a password.
 */

import { copyBytes } from "../../base/bytes.js";
import { crc32c, forceCrc32c } from "../../base/crc32c.js";
import { ProtoError, ProtoReader, wireBytes } from "../../base/protobuf/protowire.js";
import { RequestField } from "../../core/apply/raft-request.js";

/** Maps a field number to the kind of secret in that field, or to the fields of a nested message that contains one. */
type SecretFields = { readonly [field: number]: SecretFields | "token" | "password" | undefined };

const inRequest: SecretFields = {
  [RequestField.Authenticate]: { 2: "password", 3: "token" },
  [RequestField.AuthUserAdd]: { 2: "password" },
  [RequestField.AuthUserChangePassword]: { 2: "password" },
};

/** The secret fields of a log entry. At a standby, StandbyEntry.followed.data is an entry of the primary. */
const inEntry: SecretFields = { ...inRequest, [RequestField.Standby]: { 1: { 5: inRequest } } };

/** The highest tag of one byte. */
const unknownTag = 15 * 8 + wireBytes;

interface Secret {
  readonly kind: "token" | "password";
  /** Offsets in the entry. */
  readonly tagAt: number;
  readonly start: number;
  readonly end: number;
}

/**
 * Returns `data` itself if it has no secret, and otherwise a copy.
 *
 * The copy of a login keeps its CRC32C, by which all releases match an archived entry with their log. That reveals 32 of the token's 91 random
 * bits, and only a member can test a guess at the others. The checksum of a password would give it away, so such an entry gets another one.
 */
export function withoutSecrets(data: Uint8Array): Uint8Array {
  const secrets = secretsIn(data);
  if (secrets.length === 0) return data;
  const copy = copyBytes(data);
  for (const { kind, tagAt, start, end } of secrets) {
    const checksum = crc32c(copy, 0, tagAt, end);
    copy[tagAt] = unknownTag;
    copy.fill(0, start, end);
    if (kind === "token" && end - start >= 4) forceCrc32c(copy.subarray(tagAt, end), checksum);
  }
  return copy;
}

export function hasToken(data: Uint8Array): boolean {
  return secretsIn(data).some(({ kind }) => kind === "token");
}

function secretsIn(data: Uint8Array): readonly Secret[] {
  const secrets: Secret[] = [];
  try {
    collect(new ProtoReader(data), inEntry, secrets);
  } catch (error) {
    // No member can read the rest either.
    if (!(error instanceof ProtoError)) throw error;
  }
  return secrets;
}

function collect(reader: ProtoReader, fields: SecretFields, secrets: Secret[]): void {
  while (reader.more) {
    const tagAt = reader.position;
    const tag = reader.tag();
    const found = (tag & 7) === wireBytes ? fields[tag >>> 3] : undefined;
    if (found === undefined) reader.skip(tag);
    else if (typeof found === "object") collect(reader.message(), found, secrets);
    else {
      const { length } = reader.slice();
      const end = reader.position;
      if (length > 0) secrets.push({ kind: found, tagAt, start: end - length, end });
    }
  }
}
