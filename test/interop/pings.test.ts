/**
 * How often an idle gRPC client may ping. etcd serves plain connections, and those of a port without HTTP, by grpc-go, which
 * closes them at the fourth early ping. Go's HTTP server has the other TLS connections, and lets them ping.
 */
import { describe, expect, test } from "vitest";
import { readClient } from "../support/clients/http-get.js";
import { frame, RawPeer } from "../support/network/grpc-server.js";
import { freePorts } from "../support/network/ports.js";
import { planCluster, startMember } from "../support/processes/cluster.js";
import { ourBinary, type ServerBinary } from "../support/processes/server-binary.js";
import { pinnedEtcdBinary } from "../support/tools/go-tools.js";
import { leaveOut } from "../support/vitest/leave-out.js";
import { isMissing } from "./targets.js";

interface Setup {
  readonly title: string;
  readonly withTls: boolean;
  readonly separateHttp: boolean;
  readonly mayPing: boolean;
}

const setups: readonly Setup[] = [
  { title: "without TLS: closed", withTls: false, separateHttp: false, mayPing: false },
  { title: "with TLS: kept", withTls: true, separateHttp: false, mayPing: true },
  { title: "with TLS, and HTTP on another port: closed", withTls: true, separateHttp: true, mayPing: false },
];

async function check(binary: ServerBinary, { withTls, separateHttp, mayPing }: Setup): Promise<void> {
  await using planned = await planCluster(1, { withTls });
  const { members } = planned;
  const plan = members[0]!;
  const [httpPort] = await freePorts(1);
  const extraArgs = separateHttp ? ["--listen-client-http-urls", `https://127.0.0.1:${httpPort}`] : [];
  await using member = startMember(binary, plan, { members, extraArgs });
  await member.process.stderr.waitFor("its port", (line) => line.includes("ready to serve client requests"));
  const peer =
    plan.tls === undefined
      ? await RawPeer.open(plan.clientPort)
      : await RawPeer.openSecure(plan.clientPort, readClient(plan.tls));
  await peer.frame(({ type }) => type === 0x4);
  for (let count = 0; count < 8; count++) peer.send(frame(0x6, 0, 0, Buffer.from(`ping   ${count}`)));
  const last = await peer.frame(
    ({ type, payload }) => type === 0x7 || (type === 0x6 && payload.toString() === "ping   7"),
  );
  expect(last.type === 0x7 ? last.payload.toString("latin1", 8) : "kept").toBe(
    mayPing ? "kept" : "too_many_pings",
  );
  peer.destroy();
}

describe.each([
  ["quorate", ourBinary()],
  ["etcd 3.7", await pinnedEtcdBinary()],
])("%s: a client that pings 8 times without a call", (_name, binary) => {
  if (isMissing(binary)) {
    leaveOut(
      setups.map(({ title }) => title),
      binary.missing,
    );
  } else {
    for (const setup of setups) test(setup.title, () => check(binary, setup));
  }
});
