/** The answer of LeaseTimeToLive with keys. One lease may have all keys of a full member, so they are encoded as the client reads. */

import { latin1ToBytes } from "../../../base/bytes.js";
import { limits } from "../../../base/limits.js";
import { LongMessage } from "../../../base/protobuf/long-message.js";
import { bytesFieldSize, ProtoWriter } from "../../../base/protobuf/protowire.js";
import type { KeyList } from "../../../core/mvcc/key-index/indexed-keys.js";
import type { HandlerResponse } from "../../../http2/rpc.js";
import { type MemoryAccount, MemoryUse, Tally } from "../../../memory/budget.js";
import { type LongCall, partsFor } from "../long-work.js";

const keysField = 5;
/** The memory of a key in the list. Its text belongs to the index. */
const referenceBytes = 8;

/** `head`: the other fields. `keys`: latin1, none empty. A long message calls `release` when it is closed. */
export async function withKeys(
  head: Uint8Array,
  keys: KeyList,
  call: LongCall,
  release: () => void,
): Promise<HandlerResponse<readonly Uint8Array[]>> {
  let bytes = head.length;
  for await (const part of partsFor(call, keys))
    for (const { length } of part) bytes += bytesFieldSize(length);
  if (bytes > limits.answerStepBytes) return new LongKeyList(head, keys, bytes, call.account, release);
  const writer = new ProtoWriter(bytes).raw(head);
  for (const key of keys) writer.bytesFieldAlways(keysField, latin1ToBytes(key));
  return [writer.finish()];
}

class LongKeyList extends LongMessage {
  private sentKeys = 0;
  private readonly tally: Tally;

  constructor(
    private readonly head: Uint8Array,
    private readonly keys: KeyList,
    readonly bytes: number,
    account: MemoryAccount,
    private readonly release: () => void,
  ) {
    super();
    this.tally = new Tally(account, MemoryUse.Reads);
    this.tally.set(referenceBytes * keys.length);
  }

  next(): readonly Uint8Array[] {
    const { keys } = this;
    const writer = new ProtoWriter(limits.answerStepBytes);
    if (this.sentKeys === 0) writer.raw(this.head);
    const end = Math.min(keys.length, this.sentKeys + limits.sliceKeysMax);
    for (let stepBytes = 0; this.sentKeys < end && stepBytes < limits.answerStepBytes / 2; this.sentKeys++) {
      const key = keys.at(this.sentKeys)!;
      writer.bytesFieldAlways(keysField, latin1ToBytes(key));
      stepBytes += bytesFieldSize(key.length);
    }
    return [writer.finish()];
  }

  close(): void {
    this.tally.set(0);
    this.release();
  }
}
