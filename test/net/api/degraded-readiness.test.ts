/** What a degraded member reports. If this fails, orchestrators restart or replace a member that serves, or nobody learns of its trouble. */
import { expect, onTestFinished, test } from "vitest";
import { startCluster } from "../../../src/embedded/testing.js";
import { StatusResponse } from "../../../src/gen/etcdserver.js";
import { HealthCheckResponse, HealthCheckResponse_ServingStatus } from "../../../src/gen/health.js";
import type { RunningServer } from "../../../src/server/embed.js";
import { httpGet } from "../../support/clients/http-get.js";
import { openChannel } from "../../support/clients/open-channel.js";
import { takeOverHealth } from "./routing/degrade.js";

test("a degraded member is ready while it serves, and always says that it is degraded", async () => {
  const cluster = await startCluster({ clock: "virtual" });
  onTestFinished(() => cluster.stop());
  const sick = cluster.members.find((member) => member !== cluster.leader)!;
  const serverOf = (member: unknown): RunningServer => (member as { server: RunningServer }).server;
  const setHealth = takeOverHealth(serverOf(sick));
  const channel = await openChannel(new URL(sick.endpoint).host);
  onTestFinished(() => channel.close());
  const call = (path: string) =>
    channel.unary(path, new Uint8Array(), { timeoutMs: undefined, metadata: {} });
  const report = async () => {
    const failed: string[] = [];
    for (const path of [
      "/livez",
      "/health",
      "/readyz",
      "/readyz?exclude=not_degraded",
      "/readyz/not_degraded",
    ])
      if ((await httpGet(`${sick.endpoint}${path}`)).status !== 200) failed.push(path);
    const { status } = HealthCheckResponse.decode(await call("/grpc.health.v1.Health/Check"));
    const { errors, troubles } = StatusResponse.decode(await call("/etcdserverpb.Maintenance/Status"));
    const grpc = HealthCheckResponse_ServingStatus[status];
    return { failed, grpc, errors, troubles: troubles.map(({ kind }) => kind?.$case) };
  };
  const healthyPeers = [serverOf(cluster.leader)];

  expect(await report()).toEqual({ failed: [], grpc: "SERVING", errors: [], troubles: [] });
  for (const cause of ["starved", "stalledDisk", "slowDisk"] as const) {
    setHealth(cause, healthyPeers);
    expect(await report(), cause).toEqual({
      failed: ["/readyz/not_degraded"],
      grpc: "SERVING",
      errors: [],
      troubles: ["degraded"],
    });
  }
  expect((await httpGet(`${sick.endpoint}/metrics`)).body).toContain(
    'quorate_member_degraded{cause="slow_disk"} 1',
  );
  setHealth("lagging", healthyPeers);
  expect(await report()).toEqual({
    failed: ["/readyz", "/readyz/not_degraded"],
    grpc: "NOT_SERVING",
    errors: ["degraded: it lags behind the leader"],
    troubles: ["degraded"],
  });
});
