/** The service quorate.v1.Keys: folders of keys with their sizes, and a search for names. */
import { bytesToLatin1, latin1ToBytes } from "../../base/bytes.js";
import { intervalOf, type KeySpan, oneKey, prefixSpan } from "../../base/collections/key-interval.js";
import { limits } from "../../base/limits.js";
import { type KeyListEntry, KeyListOrder, type KeyListRequest, KeysDefinition } from "../../gen/quorate.js";
import { RpcStatus, StatusCode } from "../../http2/rpc.js";
import type { Member } from "../../member/contract.js";
import { readsKeys } from "../../net/api/call-row.js";
import { generatedHeader } from "../../net/api/header.js";
import { afterReservation, resultFor } from "../../net/api/long-work.js";
import { type ServiceMethod, unary } from "../../net/api/service.js";
import type { Extension } from "../../server/extension.js";
import * as listing from "./key-list.js";
import { keyListLimits } from "./limits.js";

export const keys: Extension = {
  configure: () => () => ({ methods: ({ member }) => [keyListMethod(member)] }),
};

const orders: Readonly<Record<number, listing.KeyListOrder>> = {
  [KeyListOrder.NAME]: "name",
  [KeyListOrder.SIZE]: "size",
  [KeyListOrder.CHANGE]: "change",
  [KeyListOrder.HISTORY]: "history",
};

function spanOf({ prefix, exact }: KeyListRequest): KeySpan {
  return exact ? oneKey(prefix) : prefixSpan(prefix);
}

function keyListMethod(member: Member): ServiceMethod {
  return unary(KeysDefinition, "keyList", {
    json: ["keys/list"],
    // It reads local state.
    needs: { voter: false, caller: "its keys", permissions: "stored" },
    keys: (request) => readsKeys(spanOf(request)),
    effect: "read",
    recheck: "never",
    logged: "refusals",
    check: ({ order }) => {
      if (orders[order] === undefined) throw new RpcStatus(StatusCode.InvalidArgument, "unknown order");
    },
    handle: (request, caller, call, renew) => {
      const list = async () => {
        const steps = listing.listKeys(member.keys.names(renew(request, caller, call)), listingOf(request));
        const { entries, entryCount, total } = await resultFor(call, steps);
        return {
          header: generatedHeader(member),
          entries: entries.map(wireEntry),
          entryCount: BigInt(entryCount),
          total: wireEntry(total),
        };
      };
      // No `await` comes before the first step, so that its time counts for this call.
      const read = () => {
        const reserved = call.reserve(limits.listingBytes);
        return reserved === undefined ? list() : afterReservation(reserved, call, list);
      };
      const isLong = () => request.deleted || member.keys.areLong([{ ...spanOf(request), keysOnly: true }]);
      return member.keys.admitList(caller, read, isLong);
    },
  });
}

function listingOf(request: KeyListRequest): listing.KeyListRequest {
  const { prefix, from, delimiter, contains, order, limit, deleted, sinceRevision } = request;
  const all = intervalOf(spanOf(request));
  const start = bytesToLatin1(from);
  const isLimited = limit > 0n && limit < keyListLimits.entriesMax;
  return {
    keys: start > all.start ? { ...all, start } : all,
    prefixLength: prefix.length,
    delimiter: bytesToLatin1(delimiter),
    contains: bytesToLatin1(contains),
    order: orders[order]!,
    limit: isLimited ? Number(limit) : keyListLimits.entriesMax,
    deleted,
    sinceRevision: Number(sinceRevision),
  };
}

function wireEntry(entry: listing.KeyListEntry): KeyListEntry {
  const { name, isFolder, keys, bytes, historyBytes, newBytes, modRevision } = entry;
  return {
    name: latin1ToBytes(name),
    isFolder,
    keys: BigInt(keys),
    bytes: BigInt(bytes),
    historyBytes: BigInt(historyBytes),
    newBytes: BigInt(newBytes),
    modRevision: BigInt(modRevision),
  };
}
