/** When a caller is compared with the connected process. If these fail, a copy joins beside its member, or a moved member is shut out. */
import { expect, onTestFinished, test } from "vitest";
import { askAt } from "../../../src/net/peer/ask.js";
import type { ConnectPeer } from "../../../src/net/peer/lane.js";
import { introductionMetadata, passedMetadata } from "../../../src/net/peer/metadata.js";
import { patienceMs } from "../../support/patience.js";
import { clusterId, connectTo, Member, type MemberOptions } from "./link-member.js";

async function member(id: bigint, options: MemberOptions = {}): Promise<Member> {
  const made = await new Member(id, "grpc").open({ connect: connectTo(100), silenceFactor: 100, ...options });
  onTestFinished(() => made.close());
  return made;
}

const unreachable: ConnectPeer = () => Promise.reject(new Error("cut"));
const isTwinAt = (called: Member, processId: string) =>
  called.links.isTwin({ id: 2n, urls: [] }, { dataId: "2", forcedId: "", processId });

test("a second process is found beside one that has only been called", async () => {
  const [one, two] = [await member(1n), await member(2n, { processId: "original", connect: unreachable })];
  one.meets(two);
  await expect.poll(() => one.links.about(2n).isActive).toBe(true);
  expect(await isTwinAt(one, "copy")).toBe(true);
});

test.each([
  ["answers", connectTo(100), true],
  ["is silent, because the member may have moved", unreachable, false],
])(
  "whether a caller is a copy if the stored URL of one that has only called %s",
  async (_name, connect, isTwin) => {
    const [one, two] = [await member(1n, { connect }), await member(2n, { processId: "original" })];
    one.meets(two);
    one.links.attach({ id: 2n, urls: [two.url] }, "short", { send: () => false, dismiss() {} }, "original");
    expect(await isTwinAt(one, "copy")).toBe(isTwin);
  },
);

test("a relayed call names no process, and is not taken for that of a copy", async () => {
  const [one, two] = [await member(1n), await member(2n, { processId: "original" })];
  one.meets(two);
  await expect.poll(() => one.links.about(2n).isActive).toBe(true);
  const lineage = { dataId: "2", backupId: "" };
  const sent = introductionMetadata({
    clusterId,
    from: 2n,
    to: 1n,
    urls: [],
    lineage,
    processId: "original",
  });
  const metadata = passedMetadata({ metadata: (key) => sent[key]?.toString() }, 3n);
  const asking = { connect: connectTo(100), metadata, timeoutMs: patienceMs };
  expect(await askAt([one.url], "clock", undefined, asking)).toEqual({ nowMs: 1_234 });
});
