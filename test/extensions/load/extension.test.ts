import { expect, onTestFinished, test, vi } from "vitest";
import { quietClock } from "../../../src/embedded/quiet-clock.js";
import { startServer } from "../../../src/embedded/testing.js";
import { postJson } from "../../support/clients/http-post.js";

test("a member reports its load also if time passes between two looks at its clock", async () => {
  await using server = await startServer();
  const read = quietClock.monotonicMs.bind(quietClock);
  let looks = 0;
  const slow = vi.spyOn(quietClock, "monotonicMs").mockImplementation(() => read() + looks++);
  onTestFinished(() => slow.mockRestore());
  const { status, body } = await postJson(`${server.endpoint}/v3/member/load`, {});
  expect(status).toBe(200);
  expect(body).not.toHaveProperty("syncing_ms");
});
