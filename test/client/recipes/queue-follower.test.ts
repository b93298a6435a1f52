/** The orders of events around a change of the server that real connections rarely give. If these fail, a worker hangs, or drops a valid claim. */
import { once } from "node:events";
import { expect, test } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import type { Session } from "../../../src/client/recipes/index.js";
import { QueueFollower } from "../../../src/client/recipes/work-queue/queue-follower.js";
import type { QueueWatch } from "../../../src/client/recipes/work-queue/queue-watch.js";

const idle = { key: "idle", revision: 3n };
const claim = { key: "claim", revision: 4n };

/** The watch has shown the idle key and a free job. Each read waits until the test answers it. */
function setUp() {
  const reads: ((kvs: readonly object[]) => void)[] = [];
  const get = () => new Promise((resolve) => reads.push((kvs) => resolve({ kvs })));
  const listeners: (() => void)[] = [];
  const session = {
    lease: 7n,
    lost: new AbortController().signal,
    client: { kv: { get } },
    onOtherServer: (listener: () => void) => listeners.push(listener),
  };
  const state = { revision: 3n, revisionOf: () => 3n, positionOf: () => 0, freeJobAt: () => "job" };
  const watch = { state, add: () => {} };
  const follower = new QueueFollower(session as unknown as Session, watch as unknown as QueueWatch);
  return { follower, reads, changeServer: listeners[0]! };
}

test("a key that is written while the server changes is read afterwards", async () => {
  const { follower, reads, changeServer } = setUp();
  changeServer();
  follower.expect(claim);
  const lost = once(follower.lost, "abort");
  expect(reads).toHaveLength(1);
  reads[0]!([]);
  await lost;
});

test("a late read of the key that the worker has replaced is no loss, and a confirmed key ends the reads", async () => {
  const { follower, reads, changeServer } = setUp();
  follower.expect(idle);
  changeServer();
  follower.expect(claim);
  reads[0]!([]);
  reads[1]!([{ modRevision: claim.revision, lease: 7n }]);
  await nextTurn();
  follower.expect({ ...idle, revision: 5n });
  expect([follower.lost.aborted, reads.length]).toEqual([false, 2]);
});

test("a job whose claim has failed is tried again on another server, which may lack the winner's claim", async () => {
  const { follower, changeServer } = setUp();
  const over = new AbortController();
  await follower.nextJob(idle, over.signal);
  const again = follower.nextJob(idle, over.signal);
  changeServer();
  await nextTurn();
  over.abort();
  expect(await again).toBe("job");
});
