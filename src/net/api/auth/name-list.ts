/** The answer with the names of all users or roles. They may fill much of the heap, so a long list is encoded while it is sent. */
import { utf8Bytes } from "../../../base/bytes.js";
import { limits } from "../../../base/limits.js";
import { LongMessage } from "../../../base/protobuf/long-message.js";
import { bytesFieldSize, ProtoWriter, wireBytes } from "../../../base/protobuf/protowire.js";
import { AuthRoleListResponse, type ResponseHeader } from "../../../gen/etcdserver.js";

/** Both answers have the header first, and the names in this field. */
const namesField = 2;
const pieceCharacters = limits.answerStepBytes / 4;

/** Undefined if the list is short. */
export function longNameList(header: ResponseHeader, names: readonly string[]): LongMessage | undefined {
  const bytes = names.reduce((sum, name) => sum + bytesFieldSize(Buffer.byteLength(name)), 0);
  if (bytes <= limits.answerStepBytes) return undefined;
  const head = AuthRoleListResponse.encode({ header, roles: [] }).finish();
  return new NameList(head.length + bytes, partsOf(head, names));
}

class NameList extends LongMessage {
  constructor(
    readonly bytes: number,
    private readonly parts: Iterator<Uint8Array, undefined>,
  ) {
    super();
  }

  next(): readonly Uint8Array[] {
    const { value } = this.parts.next();
    return value === undefined ? [] : [value];
  }

  close(): void {}
}

function* partsOf(head: Uint8Array, names: readonly string[]): Generator<Uint8Array, undefined> {
  yield head;
  let writer = new ProtoWriter(256);
  for (const name of names) {
    writer.varint(namesField * 8 + wireBytes).varint(Buffer.byteLength(name));
    for (let from = 0; from < name.length;) {
      const end = pieceEnd(name, from);
      writer.raw(utf8Bytes(name.slice(from, end)));
      from = end;
      if (writer.length < pieceCharacters) continue;
      yield writer.finish();
      writer = new ProtoWriter(256);
    }
  }
  yield writer.finish();
}

/** Never between the two halves of a surrogate pair. */
function pieceEnd(name: string, from: number): number {
  const end = from + pieceCharacters;
  return (name.codePointAt(end - 1) ?? 0) > 0xffff ? end + 1 : end;
}
