/** A snapshot of the leader can arrive while a standby member prepares its switch to a resynced store. If this fails, that member exits. */
import { expect, test } from "vitest";
import { type StoreError, storeError } from "../../../src/base/etcd/errors.js";
import { silentLogger } from "../../../src/base/logger.js";
import { StoreSwitch } from "../../../src/member/store/switch-store.js";
import { defaultTimers, fakeDriver, type Parts } from "../fakes.js";

const stateOf = (): object => ({
  sealedIndex: 9,
  mvcc: { revision: 5 },
  replication: { timelines: [], switchedTo: "" },
});

/** Saving the diverged writes fails, after a snapshot has come as far as `snapshot` says. Resolves with how the switch ends. */
function switchWith(snapshot: "none" | "installing" | "installed"): Promise<StoreError | string> {
  return new Promise((end) => {
    const core = { state: stateOf() };
    const keeper = {
      busy: false,
      flushTo: async () => {},
      installed: async () => {
        if (keeper.busy) core.state = stateOf();
      },
      install: async () => end("switched"),
    };
    const nextStores = {
      make: async () => {},
      copy: async (_: string, finish: () => Promise<void>) => {
        await finish();
        return { discard: async () => end("discarded") };
      },
    };
    const saveWrites = async (): Promise<string> => {
      keeper.busy = snapshot === "installing";
      if (snapshot === "installed") core.state = stateOf();
      throw storeError("Stopped");
    };
    const driver = fakeDriver();
    const clock = { nowMs: () => 0 };
    const deps = { core, keeper, nextStores, saveWrites, driver, clock, logger: silentLogger, fail: end };
    new StoreSwitch({ ...defaultTimers, memberId: 1n }, deps as unknown as Parts);
    driver.report({ isApplying: true, replacement: "empty" });
  });
}

test.each(["installing", "installed"] as const)(
  "the switch gives way to a snapshot that has closed the old store and is %s",
  async (snapshot) => {
    expect(await switchWith(snapshot)).toBe("discarded");
  },
);

test("without a snapshot, a member that cannot save its diverged writes stops", async () => {
  expect(await switchWith("none")).toMatchObject({ detail: { code: "Stopped" } });
});
