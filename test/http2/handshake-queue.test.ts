/** If this fails, the TLS handshakes of clients hold up those of members, or take time for clients that have left. */

import { once } from "node:events";
import { connect as connectNet } from "node:net";
import { connect } from "node:tls";
import { expect, onTestFinished, test, vi } from "vitest";
import type { LoopSource } from "../../src/loop/port.js";
import { processLoop } from "../../src/loop/process-loop.js";
import { makeCertificates } from "../support/certificates/certificates.js";
import { startServer, staticTls } from "../support/network/grpc-server.js";

const { ca, server: pair } = makeCertificates();
const host = "127.0.0.1";

async function listen(endpoint: "client" | "peer"): Promise<number> {
  const server = await startServer({ endpoint, tls: { ...pair, requestCert: false, ...staticTls } });
  onTestFinished(() => server.close());
  return server.port;
}

test("a member passes the queue, and a client that has left it gets no handshake", async () => {
  const [peerPort, port] = [await listen("peer"), await listen("client")];
  // The first handshake holds the queue for as long as the test needs it.
  const first = Promise.withResolvers<void>();
  using held = vi.spyOn(processLoop.readings as LoopSource, "settled").mockReturnValue(first.promise);
  processLoop.handshakes.add({ sinceMs: performance.now(), begin: () => true });
  expect(held).toHaveBeenCalledOnce();
  held.mockRestore();
  // A ClientHello without content, to which a handshake would respond with an alert.
  const leaver = connectNet(port, host).end(Buffer.from("160301000401000000", "hex"));
  const received = leaver.toArray();
  await once(leaver, "finish");
  const patient = connect({ host, port, ca });
  const connected = once(patient, "secureConnect");
  const member = connect({ host, port: peerPort, ca });
  await once(member, "secureConnect");
  expect(patient.authorized).toBe(false);
  first.resolve();
  await connected;
  expect(await received).toEqual([]);
  for (const socket of [member, patient]) socket.destroy();
});
