/** If this fails, `why` is silent about a member that could not save backups, or an orchestrator replaces one that has failed at nothing. */
import { expect, test, vi } from "vitest";
import { startCluster } from "../../../src/embedded/testing.js";
import type { RunningServer } from "../../../src/server/embed.js";
import { postJson } from "../../support/clients/http-post.js";

test("each problem with backups is a trouble, and only a failed backup is an error too", async () => {
  await using cluster = await startCluster({ clock: "virtual" });
  const { endpoint, server } = cluster.leader as unknown as { endpoint: string; server: RunningServer };
  using status = vi.spyOn(server.member.parts.backups, "status");
  for (const hasFailed of [false, true]) {
    status.mockReturnValue({ ageSeconds: 1, problem: "no access", hasFailed });
    const { body } = await postJson(`${endpoint}/v3/maintenance/status`, {});
    const { errors = [], troubles } = body as { errors?: string[]; troubles: unknown };
    expect([troubles, errors]).toEqual([
      [{ backup: "no access" }],
      hasFailed ? ["backup failed: no access"] : [],
    ]);
  }
});
