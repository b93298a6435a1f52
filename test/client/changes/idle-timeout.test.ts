/** If this fails, an export over a thin link gives up a large page that is still arriving. */

import "../../support/vitest/own-modules.js";
import { once } from "node:events";
import { createServer, type Http2ServerResponse } from "node:http2";
import type { AddressInfo } from "node:net";
import { afterEach, expect, test, vi } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { connect } from "../../../src/client/index.js";
import { RangeResponse } from "../../../src/gen/etcdserver.js";
import { messagePrefix } from "../../../src/http2/grpc/grpc-framing.js";

afterEach(() => void vi.useRealTimers());

test.each([
  [true, "3"],
  [false, "context deadline exceeded"],
])("with isIdleTimeout %s, an answer that arrives slowly gives %s", async (isIdleTimeout, outcome) => {
  const asked = Promise.withResolvers<Http2ServerResponse>();
  await using server = createServer((_, response) => asked.resolve(response)).listen(0, "127.0.0.1");
  await once(server, "listening");
  const endpoints = [`127.0.0.1:${(server.address() as AddressInfo).port}`];
  await using client = connect({ endpoints, learnEndpoints: false });
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const read = client.kv.get("a", { timeoutMs: 60_000, isIdleTimeout }).then(
    ({ count }) => String(count),
    (error: Error) => error.message,
  );
  const response = await asked.promise;
  const session = response.stream.session!;
  const message = RangeResponse.encode(newMessage(RangeResponse, { count: 3n })).finish();
  response.addTrailers({ "grpc-status": "0" });
  for (const byte of [...messagePrefix(message.length, false), ...message]) {
    await new Promise((resolve) => response.write(Uint8Array.of(byte), resolve));
    // The client has read the byte when it answers the ping.
    await new Promise((resolve) => session.ping(resolve));
    vi.advanceTimersByTime(40_000);
  }
  response.end();
  expect(await read).toBe(outcome);
});
