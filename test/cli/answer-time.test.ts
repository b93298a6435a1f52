/** If this fails, `why`, `top` and other commands that ask each member call a distant cluster down, whatever the flags say. */
import "../support/vitest/own-modules.js";
import { expect, test, vi } from "vitest";
import { ClusterReader } from "../../src/diagnosis/load-cluster.js";
import { run } from "../support/fakes/fake-host.js";

vi.mock("../../src/diagnosis/load-cluster.js");

test.each([
  [[], {}, 5_000],
  [["--command-timeout=20s"], {}, 20_000],
  [["--command-timeout=1s"], {}, 1_000],
  [["--dial-timeout=30s"], {}, 30_000],
  [["--dial-timeout=1s"], {}, 5_000],
  [[], { ETCDCTL_COMMAND_TIMEOUT: "20s" }, 20_000],
  [[], { ETCDCTL_DIAL_TIMEOUT: "30s" }, 30_000],
])("with %j and the variables %j, a member has %i ms", async (flags, environment, timeoutMs) => {
  vi.mocked(ClusterReader.prototype.read).mockRejectedValue(new Error("no cluster"));
  await run(["top", "--once", ...flags], { program: "quorate", environment });
  expect(vi.mocked(ClusterReader).mock.lastCall?.[2]).toBe(timeoutMs);
});

test.each(["why", "top"])(
  "%s cancels its open requests, so a hanging member does not delay its exit",
  async (command) => {
    const read = vi.mocked(ClusterReader.prototype.read).mockRejectedValue(new Error("no cluster"));
    await run([command, "--endpoints=127.0.0.1:1", "--command-timeout=1ms"], { program: "quorate" });
    expect(read.mock.lastCall?.[0].aborted).toBe(true);
  },
);
