import { expect, test } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { AuthenticateResponse, RangeResponse } from "../../src/gen/etcdserver.js";
import { startFakeServer } from "../client/fake-server.js";
import { run } from "../support/fakes/fake-host.js";

test("endpoint health does not count the log-in as the member's time", async () => {
  const logInMs = 500;
  const server = await startFakeServer({
    authenticate() {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, logInMs);
      return newMessage(AuthenticateResponse, { token: "t" });
    },
    range: () => newMessage(RangeResponse),
  });
  const { out } = await run([
    "endpoint",
    "health",
    `--endpoints=${server.endpoint}`,
    "--user=a:b",
    "-w=json",
  ]);
  server.stop();
  const [{ took }] = JSON.parse(out.toString()) as [{ took: string }];
  expect(took).toMatch(/ms$/);
  expect(Number.parseFloat(took)).toBeLessThan(logInMs);
});
