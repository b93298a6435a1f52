/** If this fails, an operator who skips a release in a rolling upgrade is not told, or one who does not is alarmed. */
import { createServer, request } from "node:http";
import { expect, test, vi } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { checkPeerRelease } from "../../../src/net/etcd-peer/peer-release.js";
import { listenOnLoopback } from "../../support/network/ports.js";

test.each([
  { named: undefined, page: '{"quorate":"0.6.1"}', errors: 1 },
  { named: undefined, page: '{"quorate":"0.7.0"}', errors: 0 },
  { named: undefined, page: "no JSON", errors: 0 },
  { named: "0.10.0", page: '{"quorate":"0.6.1"}', errors: 0 },
])(
  "a peer that names $named and has $page at /version causes $errors errors",
  async ({ named, page, errors }) => {
    await using server = createServer((_request, response) => response.end(page));
    const port = await listenOnLoopback(server);
    const error = vi.fn();
    await checkPeerRelease(`http://127.0.0.1:${port}`, named, {
      open: (url, head) => request(url, { ...head, agent: false }),
      logger: { ...silentLogger, error },
    });
    expect(error).toHaveBeenCalledTimes(errors);
    for (const [, text] of error.mock.calls) expect(text).toContain("upgrade all members to 0.7.0 first");
  },
);
