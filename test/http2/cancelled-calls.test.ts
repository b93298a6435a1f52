/** If this fails, a client that cancels its calls while there is no quorum fills the member's memory, and is never slowed down. */
import { connect, constants } from "node:http2";
import { expect, onTestFinished, test } from "vitest";
import { Later } from "../../src/base/async/later.js";
import type { CallContext } from "../../src/http2/rpc.js";
import { message, startServer, unary } from "../support/network/grpc-server.js";

test.for([
  ["a promise", "answers"],
  ["a promise", "fails"],
  ["a Later", "answers"],
  ["a Later", "fails"],
])("the request of a cancelled call counts until its handler, which returns %s, %s", async ([kind, end]) => {
  const begun = new Later<CallContext>();
  const outcome = new Later<Uint8Array>();
  const waits = unary("Waits", (_request, call) => {
    begun.resolve(call);
    return kind === "a Later" ? outcome : Promise.resolve(outcome);
  });
  const server = await startServer({ methods: [waits] });
  onTestFinished(server.close);
  const session = connect(`http://127.0.0.1:${server.port}`).on("error", () => {});
  const stream = session.request({
    ":method": "POST",
    ":path": waits.path,
    "content-type": "application/grpc",
  });
  stream.on("error", () => {}).end(message(Buffer.alloc(100_000)));
  const call = await begun;
  stream.close(constants.NGHTTP2_CANCEL);
  await new Promise<void>((resolve) => call.onCancel(resolve));
  expect(call.account.heldBytes).toBeGreaterThan(100_000);
  if (end === "answers") outcome.resolve(new Uint8Array());
  else outcome.reject(new Error("timed out"));
  await expect.poll(() => call.account.heldBytes).toBe(0);
});
