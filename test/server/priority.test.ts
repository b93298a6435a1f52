/**
 * Beside programs that compute, a thread of the member that kept the usual priority waits for a processor: log-ins then take more than
 * twice as long, and end with `deadline exceeded`.
 */
import { readdirSync, readFileSync } from "node:fs";
import { getPriority } from "node:os";
import { expect, test } from "vitest";
import { startCluster } from "../support/cluster.js";
import { postJson } from "../support/http-post.js";
import { requireOurBinary } from "../support/server-binary.js";

/** The priority is the 19th field of a thread's `stat` (proc_pid_stat(5)), the 17th after the name. */
function threadsOf(pid: number): readonly { readonly isV8: boolean; readonly priority: number }[] {
  return readdirSync(`/proc/${pid}/task`).map((thread) => {
    const stat = readFileSync(`/proc/${pid}/task/${thread}/stat`, "utf8");
    return {
      isV8: stat.includes("(V8Worker)"),
      priority: Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[16]),
    };
  });
}

test.runIf(process.platform === "linux")(
  "all threads of a member have the same priority, also those that hash, but V8's keep theirs",
  async () => {
    const cluster = await startCluster(requireOurBinary(), 1, { extraArgs: [], withTls: false });
    try {
      const [member] = cluster.members;
      await postJson(member!.url("/v3/auth/user/add"), { name: "alice", password: "secret" });
      const { pid } = member!.process;
      const threads = threadsOf(pid);
      expect(threads.length).toBeGreaterThan(4);
      for (const { isV8, priority } of threads) expect(priority).toBe(getPriority(isV8 ? 0 : pid));
    } finally {
      await cluster.destroy();
    }
  },
);
