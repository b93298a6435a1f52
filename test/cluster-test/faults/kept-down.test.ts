/** A fault of `mix` that changes the files of a member can outlast its bout. A member that is started meanwhile finds half of them. */
import "../../support/vitest/own-modules.js";
import { afterEach, expect, test, vi } from "vitest";
import type { Field } from "../../../cluster-test/faults/kinds/kind.js";
import { Nemesis } from "../../../cluster-test/faults/nemesis.js";

afterEach(() => void vi.useRealTimers());

test.for(["power-loss", "power-loss-all", "failed-writes", "empty-disk"])(
  "a member stays down until %s has changed its files, however long that takes",
  async (kind) => {
    vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "performance"] });
    const seen: string[] = [];
    let running = true;
    const cluster = {
      count: 1,
      endpoints: ["m1"],
      plan: () => ({}),
      process: () => ({ running }),
      kill: async () => {
        running = false;
      },
      restart: () => {
        if (!running) seen.push("started");
        running = true;
      },
      certificates: { renew: async () => {} },
    };
    const changeSlowly = async () => {
      await vi.advanceTimersByTimeAsync(60_000);
      seen.push("files changed");
    };
    const environment = {
      losePower: changeSlowly,
      loseData: changeSlowly,
      faultyDisks: { fail: async () => {} },
    };
    const field = { cluster, environment, keptDown: new Set() } as unknown as Field;
    // A new certificate can end a member, so the nemesis starts it again when the bout is over.
    const faults = [kind, "renew-certificate"].map((one) => ({ kind: one, member: 0, lost: 1 }));
    await new Nemesis(field).bout(faults.map((fault) => ({ fault, startMs: 0, lastsMs: 0 })));
    expect(seen).toEqual(["files changed", "started"]);
  },
);
