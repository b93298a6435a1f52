/**
 * Which entries take long, by a count of the keys that they touch. A leader looks at each entry before it commits it, so this is
 * cheap for small ones. The state may still change before the entry is applied, so it is an estimate, and nothing but time
 * depends on it.
 */
import { assert } from "../../base/assert.js";
import { StoreError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import { ProtoError, wireBytes } from "../../base/protobuf/protowire.js";
import { decodeRaftRequest, RequestField } from "./raft-request.js";
import { type CountedState, requestRow, requestTable } from "./request-table.js";

/** The request is the first field of an entry. */
const longTags: ReadonlySet<number> = new Set(
  Object.values(RequestField)
    .filter((field) => requestTable[field].touched !== "few")
    .map((field) => {
      assert(field < 16, "the tag of a request that may take long is one byte");
      return field * 8 + wireBytes;
    }),
);

/** False for requests that touch a single key, like a put. */
export function mayTakeLong(data: Uint8Array): boolean {
  return longTags.has(data[0] ?? 0);
}

/** True if the entry needs several steps. */
export function takesLong(data: Uint8Array, state: CountedState): boolean {
  if (!mayTakeLong(data)) return false;
  try {
    const { field, body } = decodeRaftRequest(data);
    const touched = requestRow(field)?.touched ?? "few";
    return touched !== "few" && touched(body, state) > limits.applyStepKeys;
  } catch (error) {
    if (error instanceof ProtoError || error instanceof StoreError) return false;
    throw error;
  }
}
