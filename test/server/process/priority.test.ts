/**
 * Beside programs that compute, a thread of the member that kept the usual priority waits for a processor: log-ins then take more than
 * twice as long, and end with `deadline exceeded`.
 */
import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { postJson } from "../../support/clients/http-post.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";

/** The priority of each thread: the 19th field of its `stat` (proc_pid_stat(5)), the 17th after the name. */
function priorities(pid: number): readonly number[] {
  return readdirSync(`/proc/${pid}/task`).map((thread) => {
    const stat = readFileSync(`/proc/${pid}/task/${thread}/stat`, "utf8");
    return Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[16]);
  });
}

test.runIf(process.platform === "linux")(
  "all threads of a member have the same priority, also those that hash",
  async () => {
    await using cluster = await ProcessCluster.start(requireOurBinary(), { count: 1 });
    const [member] = cluster.members;
    await postJson(member!.url("/v3/auth/user/add"), { name: "alice", password: "secret" });
    const found = priorities(member!.process.pid);
    expect(found.length).toBeGreaterThan(4);
    expect(new Set(found).size).toBe(1);
  },
);
