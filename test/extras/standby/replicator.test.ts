/** A standby without a link to its primary tries for hours. If this fails, its log has a line for each attempt. */
import { expect, test } from "vitest";
import { type LogFields, type Logger, silentLogger } from "../../../src/base/logger.js";
import { seededRandom } from "../../../src/base/prng.js";
import { GrpcCode, QuorateClientError } from "../../../src/client/index.js";
import type { Clock } from "../../../src/core/ports/clock.js";
import { Conditions } from "../../../src/extras/standby/conditions.js";
import { Replicator } from "../../../src/extras/standby/replicator.js";
import type { Followed, Source } from "../../../src/extras/standby/source.js";
import type { Member } from "../../../src/member/contract.js";

const lost = (at: number): Error =>
  new QuorateClientError(GrpcCode.Unavailable, `no connection to 10.0.0.${at}`, false, undefined);

const names = ["http://10.0.0.1:2379"];

/** A replicator of `source` in a lone member with this state. Each wait takes no time. */
function replicatorOf(standby: object, source: Partial<Source>, logger: Logger = silentLogger): Replicator {
  const member = {
    memberId: 1n,
    cluster: { leader: 1n, members: () => [] },
    access: { standby },
    header: () => ({ revision: 5 }),
    requests: { linearize: async () => {}, propose: async () => {} },
  } as unknown as Member;
  const clock: Clock = {
    nowMs: () => 0,
    monotonicMs: () => 0,
    every: () => () => {},
    after: (_delayMs, fire) => {
      const timer = setImmediate(fire);
      return () => clearImmediate(timer);
    },
  };
  return new Replicator({
    member,
    conditions: new Conditions(clock),
    logger,
    random: seededRandom(1),
    source: { names, hasUrls: true, isConfigured: true, ...source } as unknown as Source,
    openLog: () => Promise.reject(new Error("no store is on its way")),
  });
}

test("the log of a standby has each kind of failure once, and again after a success", async () => {
  const standby = {
    follows: true,
    isPartial: false,
    logPosition: { index: 7 },
    histories: [{ id: "h" }],
    others: names,
  };
  const outcomes = [
    lost(1),
    lost(2),
    lost(3),
    new Error("another cluster"),
    lost(1),
    "works",
    lost(2),
    lost(3),
  ];
  const ended = new AbortController();
  const follow = async function* (): AsyncGenerator<Followed> {
    const outcome = outcomes.shift();
    if (outcome === undefined) ended.abort();
    else if (outcome !== "works") throw outcome;
    yield { entries: [], revision: 5, awaitedRevision: 0 };
  };
  const logged: unknown[] = [];
  const logger = {
    ...silentLogger,
    warn: (_caller: string, _message: string, fields?: LogFields) => logged.push(fields?.error),
  };
  await replicatorOf(standby, { follow }, logger).run(ended.signal);
  expect(logged).toEqual(["no connection to 10.0.0.1", "another cluster", "no connection to 10.0.0.2"]);
});
