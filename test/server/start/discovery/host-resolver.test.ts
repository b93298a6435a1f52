import { expect, test } from "vitest";
import { silentLogger as log } from "../../../../src/base/logger.js";
import { retryingResolver } from "../../../../src/server/start/discovery/host-resolver.js";

test("an unknown host name is tried again until the time is over, and the error has the reason", async () => {
  const time = new AbortController();
  let attempts = 0;
  const lookup = async (): Promise<readonly string[]> => {
    if (++attempts < 3) throw new Error("getaddrinfo ENOTFOUND m1");
    time.abort();
    // The system's resolver may need much longer than the time that is left.
    return new Promise(() => {});
  };
  const resolveHost = retryingResolver({ retryIntervalMs: 1, signal: time.signal }, { lookup, log });
  await expect(resolveHost("m1")).rejects.toThrow("failed to resolve URL Host m1: getaddrinfo ENOTFOUND m1");
  expect(attempts).toBe(3);
});
