/** If these fail, members that were restored to different states do not notice it. */
import { expect, test, vi } from "vitest";
import type { CallMetadata } from "../../../src/http2/client/client.js";
import { checkAccepted } from "../../../src/net/peer/lane.js";
import {
  introductionMetadata,
  passedMetadata,
  readCalledWatermark,
  readCaller,
} from "../../../src/net/peer/metadata.js";

const callWith = (sent: CallMetadata) => ({ metadata: (key: string) => sent[key]?.toString() });

test.each([undefined, 0, 7])("the replayed index %s arrives, also through a relay", (replayedIndex) => {
  const lineage = { dataId: "a", backupId: "beef", replayedIndex };
  const call = callWith(introductionMetadata({ clusterId: 1n, from: 1n, to: 3n, urls: [], lineage }));
  // Release 0.7 reads no other form.
  expect(call.metadata("x-lineage")).toBe("a beef");
  expect(readCaller(call).lineage).toEqual(lineage);
  expect(readCaller(callWith(passedMetadata(call, 2n))).lineage).toEqual(lineage);
});

test("a caller learns the replayed index of the called member", () => {
  const meet = vi.fn();
  const value = { lineage: "a beef", replayedIndex: "7", level: 1, relays: false };
  checkAccepted({ content: { $case: "accepted", value } }, meet);
  expect(meet).toHaveBeenCalledWith(
    { dataId: "a", backupId: "beef", replayedIndex: 7 },
    1,
    undefined,
    undefined,
  );
});

test("a watermark reaches the called member through a relay, and the caller in the answer", () => {
  const watermark = { dataId: "c", term: 2, index: 40 };
  const introduction = { clusterId: 1n, from: 1n, to: 3n, urls: [], lineage: { dataId: "a", backupId: "" } };
  const call = callWith(introductionMetadata({ ...introduction, watermark: () => watermark }));
  expect(readCalledWatermark(callWith(passedMetadata(call, 2n)))).toEqual(watermark);
  const meet = vi.fn();
  const value = { lineage: "a", level: 1, relays: false, watermark: "c 2 40" };
  checkAccepted({ content: { $case: "accepted", value } }, meet);
  expect(meet.mock.lastCall?.at(-1)).toEqual(watermark);
});
