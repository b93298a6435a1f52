/**
 * Requests of etcd's API v2. Members of etcd 3.5 write them into the log, for their name and client URLs and for the version of the
 * cluster. Everything else that they can ask for is in a store that no release has any more.
 */
import type { MemberId, RequestId } from "../../base/brand.js";
import { utf8Text } from "../../base/bytes.js";
import { ProtoError, ProtoReader, wireBytes } from "../../base/protobuf/protowire.js";

type V2Change =
  | {
      readonly kind: "attributes";
      readonly memberId: MemberId;
      readonly name: string;
      readonly clientUrls: readonly string[];
    }
  | { readonly kind: "clusterVersion"; readonly version: string }
  | { readonly kind: "nothing" };

interface V2Request {
  readonly id: RequestId;
  readonly change: V2Change;
}

const idField = 1;
const methodField = 2;
const pathField = 3;
const valueField = 4;
const attributesPath = /^\/0\/members\/([0-9a-f]{1,16})\/attributes$/;
const versionPath = "/0/version";
const methodName = /^[A-Z]+$/;

/** Reads the bytes of an entry, or of its field `v2`. Throws ProtoError. */
export function decodeV2Request(bytes: Uint8Array): V2Request {
  const reader = new ProtoReader(bytes);
  let id: RequestId = 0n;
  const texts = new Map<number, string>();
  while (reader.more) {
    const tag = reader.tag();
    if (tag === idField << 3) id = reader.uint64Big();
    else if ((tag & 7) !== wireBytes) reader.skip(tag);
    else {
      const part = reader.slice();
      const text = utf8Text(part);
      // Early releases put the whole request there, where this one has its method.
      if (tag >>> 3 === methodField && !methodName.test(text)) return decodeV2Request(part);
      texts.set(tag >>> 3, text);
    }
  }
  const isPut = texts.get(methodField) === "PUT";
  return { id, change: isPut ? changeOf(texts.get(pathField), texts.get(valueField)) : { kind: "nothing" } };
}

function changeOf(path = "", value = ""): V2Change {
  if (path === versionPath) return { kind: "clusterVersion", version: value };
  const member = attributesPath.exec(path)?.[1];
  if (member === undefined) return { kind: "nothing" };
  const { name = "", clientURLs = [] } = attributesOf(value);
  return { kind: "attributes", memberId: BigInt(`0x${member}`), name, clientUrls: clientURLs };
}

interface Attributes {
  readonly name?: string;
  readonly clientURLs?: readonly string[];
}

function attributesOf(json: string): Attributes {
  try {
    return JSON.parse(json) as Attributes;
  } catch {
    throw new ProtoError("the attributes of a member are no JSON");
  }
}
