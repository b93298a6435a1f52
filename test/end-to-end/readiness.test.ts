/** Readiness after a start. If these fail, a rollout that waits for /readyz takes the cluster down. */
import { expect, onTestFinished, test } from "vitest";
import { writeTlsFiles } from "../support/certificates/certificates.js";
import { advised } from "../support/manual/advice.js";
import { startRelayThread } from "../support/network/relay-thread.js";
import { advertisedPeerUrl, type RunningMember } from "../support/processes/cluster.js";
import { longTest } from "../support/vitest/long-test.js";
import { logged, planned, quorate } from "./self-managed.js";

const all = [0, 1, 2];
const unreachable = "cannot be reached at its stored peer URL";
const report = async (member: RunningMember) => (await member.get("/readyz")).body;

/** Three members without TLS. The plan of a fourth gives a free port. */
async function started() {
  const cluster = await planned(false, 4);
  for (const at of all) cluster.start(at);
  await cluster.ready();
  const { ca, server } = await writeTlsFiles(cluster.path(""));
  const certificates = [
    ...[`--peer-cert-file=${server.cert}`, `--peer-key-file=${server.key}`],
    ...[`--peer-trusted-ca-file=${ca}`, "--peer-client-cert-auth"],
  ];
  const http = (at: number) => advertisedPeerUrl(cluster.members[at]!);
  const https = (at: number) => http(at).replace("http", "https");
  const withTls = (at: number) => [
    ...certificates,
    ...[`--listen-peer-urls=${https(at)}`, `--initial-advertise-peer-urls=${https(at)}`],
    `--initial-cluster=${all.map((one) => `m${one + 1}=${https(one)}`).join()}`,
  ];
  const restart = async (at: number, ...flags: string[]) => {
    await cluster.running[at]!.stop();
    return cluster.start(at, ...flags);
  };
  return { ...cluster, http, withTls, restart };
}

test("a member waits until it is reached, and for a voter that runs, but not for one that is down", async () => {
  const { members, http, restart, ready } = await started();
  const hidden = await restart(2, `--listen-peer-urls=${http(3)}`);
  await logged(hidden, unreachable);
  await hidden.healthy();
  const next = await restart(1);
  await next.healthy();
  await expect.poll(() => report(next)).toContain("direct connections to and from m3");
  const link = await startRelayThread(members[2]!.peerPort, members[3]!.peerPort, 0);
  onTestFinished(() => link.stop());
  await ready();

  await hidden.stop();
  const last = await restart(1);
  await last.healthy();
  expect(await report(last)).not.toContain("m3");
  await last.ready();
});

longTest(
  "a member that only its flags move to TLS is not ready, and why advises no force when all have moved",
  async () => {
    const { withTls, restart, ready } = await started();
    const first = await restart(2, ...withTls(2));
    expect(await Promise.race([logged(first, unreachable), logged(first, "may be a copy")])).toContain(
      unreachable,
    );
    await first.healthy();
    expect(await report(first)).toContain(`[-]peer_links failed: this member ${unreachable}`);

    for (const at of [1, 0]) await logged(await restart(at, ...withTls(at)), unreachable);
    expect(await logged(first, "reaches no quorum")).not.toContain("member force");
    const { stdout } = await quorate(first, "why");
    expect(stdout).toContain(`m3 ${unreachable}`);
    expect(stdout).not.toContain("member force");
    await advised(stdout, "restart it with the earlier ones");
    for (const at of all) await restart(at);
    await ready();
  },
);
