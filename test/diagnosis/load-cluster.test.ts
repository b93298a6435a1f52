/** If this fails, `why` at a healthy member says that "this process" is a copy and must be stopped, and hides all other problems. */
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { ClusterReader } from "../../src/diagnosis/load-cluster.js";
import { problemsOf } from "../../src/diagnosis/problems.js";
import { Member, ResponseHeader, StatusResponse } from "../../src/gen/etcdserver.js";
import type { Trouble } from "../../src/gen/trouble.js";

/** The copy ran while m3 was down, so the member list has its client URL. */
const urls = ["http://m1:2379", "http://m2:2379", "http://copy:2379"];
const members = urls.map((url, at) =>
  newMessage(Member, { ID: BigInt(at + 1), name: `m${at + 1}`, clientURLs: [url] }),
);
const twin = { $case: "twin", value: { member: "3", text: "This process has a copy", advice: "" } } as const;

/** `troublesOf`: what each member reports. */
async function whyAt(
  endpoint: string,
  troublesOf: Readonly<Record<number, readonly Trouble["kind"][]>> = { 3: [twin] },
): Promise<string> {
  const clientOf = ([url]: readonly string[]) => {
    const memberId = BigInt(urls.indexOf(url!) + 1);
    const header = newMessage(ResponseHeader, { clusterId: 1n, memberId });
    const troubles = (troublesOf[Number(memberId)] ?? []).map((kind) => ({ kind }));
    return {
      maintenance: { status: async () => newMessage(StatusResponse, { header, leader: 1n, troubles }) },
      cluster: { memberList: async () => ({ members }) },
      load: { member: async () => undefined },
    } as never;
  };
  const view = await new ClusterReader([endpoint], clientOf, 5_000).read(new AbortController().signal);
  return problemsOf(view)
    .map(({ text }) => text)
    .join("\n");
}

test("a copy of a member speaks only where it is asked", async () => {
  expect(await whyAt(urls[2]!)).toBe(twin.value.text);
  const atMember = await whyAt(urls[0]!);
  expect(atMember).not.toContain(twin.value.text);
  expect(atMember).toContain("No further member may fail");
});

test("a member that reports a peer's copy is no copy itself, and hides no other problem", async () => {
  const reported = { ...twin, value: { ...twin.value, text: "A second process has a copy" } };
  const said = await whyAt(urls[0]!, { 1: [reported], 2: [{ $case: "backup", value: "no access" }] });
  expect(said).toContain(reported.value.text);
  expect(said).toContain("m2 cannot save backups");
});

/** m1 and m2 answer at once, at `state.index`. Each request to the third member stays open until the test ends it. */
function withSlowMember() {
  const state = { index: 1n, timeoutsMs: [] as unknown[], open: [] as ((error?: Error) => void)[] };
  const clientOf = ([endpoint]: readonly string[]) => {
    const url = urls.find((each) => each.endsWith(endpoint!));
    const header = newMessage(ResponseHeader, { clusterId: 1n, memberId: BigInt(urls.indexOf(url!) + 1) });
    const status = async ({ timeoutMs }: { timeoutMs: number }) => {
      state.timeoutsMs.push(timeoutMs);
      if (url === urls[2])
        await new Promise<void>((resolve, reject) =>
          state.open.push((error) => (error ? reject(error) : resolve())),
        );
      return newMessage(StatusResponse, {
        header,
        leader: 1n,
        raftIndex: state.index,
        raftAppliedIndex: state.index,
      });
    };
    return {
      maintenance: { status },
      cluster: { memberList: async () => ({ members }) },
      load: { member: async () => undefined },
    } as never;
  };
  const reader = new ClusterReader(["m1:2379", "m2:2379", "copy:2379"], clientOf, 20_000);
  const look = async (due?: Promise<void>): Promise<string> => {
    const view = await reader.read(new AbortController().signal, due);
    return problemsOf(view)
      .map(({ text }) => text)
      .join("\n");
  };
  return { state, look, reader };
}

test("a distant member has the whole timeout to answer", async () => {
  const { state, look } = withSlowMember();
  const looking = look();
  await setImmediate();
  state.open[0]!();
  expect(await looking).toBe("");
  expect(state.timeoutsMs).toEqual([20_000, 20_000, 20_000]);
});

test("a member that has timed out does not hold up the next look, and counts again once it answers", async () => {
  const { state, look } = withSlowMember();
  const looking = look();
  state.open[0]!(new Error("context deadline exceeded"));
  expect(await looking).toContain("m3");
  expect(await look()).toContain("m3");
  state.open[1]!();
  await setImmediate();
  expect(await look(setImmediate())).toBe("");
});

test("a live screen does not wait for a slow member, and calls it neither down nor lagging before its timeout", async () => {
  const { state, look, reader } = withSlowMember();
  const looking = look();
  state.open[0]!();
  await looking;
  state.index = 1_000_000n;
  expect(await look(setImmediate())).toBe("");
  expect(await look(setImmediate())).toBe("");
  expect((await reader.read(new AbortController().signal, setImmediate())).awaited).toEqual(["copy:2379"]);
  expect(state.open).toHaveLength(2);
  state.open[1]!(new Error("context deadline exceeded"));
  expect(await look(setImmediate())).toContain("m3");
});
