/** If this fails, a standby misses writes, or a long delete stops the heartbeats of its leader. */
import { expect, test } from "vitest";
import { emptyBytes } from "../../../src/base/bytes.js";
import { mayTakeLong } from "../../../src/core/apply/long-requests.js";
import { encodeRaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import { changesStore, requestTable } from "../../../src/core/apply/request-table.js";
import { anonymous } from "../../../src/core/auth/caller.js";
import { EntryType } from "../../../src/core/raft/types.js";
import { storeEntryKind } from "../../../src/core/timelines/store-entries.js";
import { AlarmRequest, AlarmRequest_AlarmAction, AlarmType } from "../../../src/gen/etcdserver.js";

const alarm = { action: AlarmRequest_AlarmAction.ACTIVATE, memberID: 7n, alarm: AlarmType.NOSPACE };

test.each(Object.entries(RequestField))(
  "of %s, the first bytes of the entry say the same as its row",
  (name, field) => {
    const body = name === "Alarm" ? AlarmRequest.encode(alarm).finish() : emptyBytes;
    const data = encodeRaftRequest({ id: 7n, identity: anonymous, field, body });
    // A standby takes no such request from its own clients. So it must get those of the primary.
    if (changesStore(field, body)) expect(storeEntryKind({ type: EntryType.Normal, data })).toBe("store");
    expect(mayTakeLong(data)).toBe(requestTable[field].touched !== "few");
  },
);

test("a request of a later release is refused where writes are, and stops a standby that does not know it", () => {
  const data = encodeRaftRequest({ id: 7n, identity: anonymous, field: 30_000, body: emptyBytes });
  expect([changesStore(30_000, emptyBytes), storeEntryKind({ type: EntryType.Normal, data })]).toEqual([
    true,
    "newer",
  ]);
});
