import { expect, onTestFinished, test, vi } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { AuthenticateResponse, RangeResponse } from "../../src/gen/etcdserver.js";
import { startFakeServer } from "../client/fake-server.js";
import { run } from "../support/fakes/fake-host.js";

test("endpoint health does not count the log-in as the member's time", async () => {
  const now = performance.now.bind(performance);
  const server = await startFakeServer({
    authenticate() {
      // The login takes a minute.
      const clock = vi.spyOn(performance, "now").mockImplementation(() => now() + 60_000);
      onTestFinished(() => clock.mockRestore());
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
  expect(took).toMatch(/^[\d.]+[mµ]?s$/);
});
