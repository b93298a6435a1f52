/** If these fail, a few clients with thousands of watches make long turns, and each write waits for several of them. */

import { expect, onTestFinished, test, vi } from "vitest";
import { LongMessage } from "../../src/base/protobuf/long-message.js";
import { Sender } from "../../src/http2/connection/sender.js";
import { http2Limits } from "../../src/http2/limits.js";
import { processLoop } from "../../src/loop/process-loop.js";
import { MemoryAccount } from "../../src/memory/budget.js";
import { makeCertificates } from "../support/certificates/certificates.js";
import { noDeadline, openChannel } from "../support/clients/open-channel.js";
import { startServer, staticTls, unary } from "../support/network/grpc-server.js";
import { replaceMethod } from "../support/planted/replace-method.js";

const { ca, server: pair } = makeCertificates();

/** Resolves with the number of shares that the server has asked for, to send one answer. */
async function sharesFor(endpoint: "client" | "peer", answerBytes: number, hasTls = true): Promise<number> {
  const nextShare = vi.spyOn(processLoop, "nextShare");
  onTestFinished(() => nextShare.mockRestore());
  const answer = Buffer.alloc(answerBytes, "some bytes");
  const tls = hasTls ? { ...pair, requestCert: false, ...staticTls } : undefined;
  const server = await startServer({ endpoint, tls, methods: [unary("Answer", () => answer)] });
  onTestFinished(server.close);
  const channel = await openChannel(`127.0.0.1:${server.port}`, { tls: tls && { ca } });
  onTestFinished(() => channel.close());
  expect(answer.equals(await channel.unary("/test.Test/Answer", new Uint8Array(), noDeadline))).toBe(true);
  return nextShare.mock.calls.length;
}

test("the backlog of a client is sent in shares of the turns", async () => {
  expect(await sharesFor("client", http2Limits.burstBytesMax)).toBeGreaterThan(0);
});

test("an ordinary answer waits for no share", async () => {
  expect(await sharesFor("client", http2Limits.outputFlushBytes / 2)).toBe(0);
});

test("a backlog without TLS waits for no share", async () => {
  expect(await sharesFor("client", http2Limits.burstBytesMax, false)).toBe(0);
});

test("the backlog of another member waits for no share", async () => {
  expect(await sharesFor("peer", http2Limits.burstBytesMax)).toBe(0);
});

test("a long answer has little waiting, so that it holds up no other answer of its connection", async () => {
  const step = new Uint8Array(http2Limits.outputEarlyFlushBytes);
  class Long extends LongMessage {
    readonly bytes = 2 * http2Limits.burstBytesMax;
    next = () => [step];
    close(): void {}
  }
  let waitingBytes = 0;
  const measuring = (usual: (...args: never[]) => unknown) =>
    function (this: Sender, ...args: never[]) {
      waitingBytes = Math.max(waitingBytes, this.waitingBytes);
      return usual.apply(this, args);
    };
  onTestFinished(replaceMethod(Sender.prototype, "data", measuring));
  // The slice does not end, and memory is free.
  using _nextStep = vi.spyOn(processLoop, "nextStep").mockResolvedValue();
  using _bursts = vi.spyOn(MemoryAccount.prototype, "allowsBursts", "get").mockReturnValue(true);
  const server = await startServer({ methods: [unary("Long", async () => new Long())] });
  onTestFinished(server.close);
  const channel = await openChannel(`127.0.0.1:${server.port}`);
  onTestFinished(() => channel.close());
  await channel.unary("/test.Test/Long", new Uint8Array(), noDeadline);
  expect(waitingBytes).toBeLessThanOrEqual(http2Limits.streamSendBytesMax);
});
