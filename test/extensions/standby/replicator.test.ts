/** A standby without a link to its primary tries for hours. If this fails, its log has a line for each attempt. */

import { expect, test } from "vitest";
import { storeError } from "../../../src/base/etcd/errors.js";
import { type LogFields, type Logger, silentLogger } from "../../../src/base/logger.js";
import { seededRandom } from "../../../src/base/prng.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { GrpcCode, QuorateClientError } from "../../../src/client/index.js";
import { encodeRaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import { anonymous } from "../../../src/core/auth/caller.js";
import type { Clock } from "../../../src/core/ports/clock.js";
import { newTimeline } from "../../../src/core/timelines/timelines.js";
import { Conditions } from "../../../src/extensions/standby/conditions.js";
import type { KeptLog } from "../../../src/extensions/standby/ports.js";
import { Replicator } from "../../../src/extensions/standby/replicator.js";
import type { FollowedBatch, Source } from "../../../src/extensions/standby/source.js";
import { InternalAuthenticateRequest } from "../../../src/gen/etcdserver.js";
import { StandbyEntry, StandbyTakeHead, StandbyTakeResponse } from "../../../src/gen/quorate.js";
import type { Member } from "../../../src/member/contract.js";

const lost = (at: number): Error =>
  new QuorateClientError(GrpcCode.Unavailable, `no connection to 10.0.0.${at}`, false, undefined);

const names = ["http://10.0.0.1:2379"];

const emptyLog = { parts: () => [], [Symbol.asyncDispose]: async () => {} } as unknown as KeptLog;

/** A replicator of `source` in a lone member with this state. Each wait takes no time. */
function replicatorOf(
  standby: object,
  source: Partial<Source>,
  logger: Logger = silentLogger,
  parts: object = {},
): Replicator {
  const member = {
    memberId: 1n,
    cluster: { leader: 1n, members: () => [] },
    access: { standby, sessions: { ttlMs: 300_000 } },
    header: () => ({ revision: 5 }),
    requests: { linearize: async () => {}, propose: async () => {} },
    ...parts,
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
    clock,
    conditions: new Conditions(clock),
    logger,
    random: seededRandom(1),
    source: { names, hasUrls: true, isConfigured: true, ...source } as unknown as Source,
    openLog: async () => emptyLog,
  });
}

test("the log of a standby has each kind of failure once, and again after a success", async () => {
  const standby = {
    follows: true,
    isPartial: false,
    logPosition: { index: 7 },
    timelines: [{ id: "h" }],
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
  const follow = async function* (): AsyncGenerator<FollowedBatch> {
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

test("the switch to a new store is proposed again after the leader has refused it", async () => {
  const timelines = [newTimeline("h")];
  const standby = {
    logPosition: { index: 0 },
    timelines,
    others: names,
    compactedRevision: 0,
    switchedTo: "",
  };
  const ended = new AbortController();
  const source = {
    timelines: async () => timelines,
    take: async function* () {
      const head = newMessage(StandbyTakeHead, {
        histories: timelines,
        index: 9n,
        revision: 9n,
        compactRevision: 8n,
      });
      yield newMessage(StandbyTakeResponse, { head });
      yield newMessage(StandbyTakeResponse, { isLast: true });
    },
    follow: async function* (): AsyncGenerator<FollowedBatch> {
      if (standby.switchedTo !== "") ended.abort();
      yield* [];
    },
  };
  const made: string[] = [];
  const store = { setState: () => {}, seal: () => {}, flush: async () => {} };
  const make = (id: string, fill: (store: object) => Promise<void>) => {
    made.push(id);
    return fill(store);
  };
  let refusals = 2;
  const propose = async (): Promise<void> => {
    if (refusals-- > 0) throw storeError("RequestTooManyRequests");
    Object.assign(standby, { switchedTo: made[0], logPosition: { index: 9 } });
  };
  await replicatorOf(standby, source, silentLogger, {
    timelines: { history: { timelines, revision: 5 } },
    stores: { make, offer: async () => {} },
    requests: { linearize: async () => {}, propose },
  }).run(ended.signal);
  expect(made).toEqual([standby.switchedTo]);
});

test.for([
  [299_999, "takes"],
  [300_000, "leaves out"],
] as const)("a standby that lags by %i ms %s a login of the primary", async ([lagMs, verb]) => {
  const logPosition = { index: 9, timeMs: -lagMs };
  const standby = { logPosition, timelines: [{ id: "h" }], others: names };
  const body = InternalAuthenticateRequest.encode({
    name: "root",
    password: "",
    simpleToken: "letters",
  }).finish();
  const [login, other] = [RequestField.Authenticate, RequestField.AuthUserDelete].map((field) =>
    encodeRaftRequest({ id: 1n, identity: anonymous, field, body }),
  );
  const ended = new AbortController();
  const follow = async function* (): AsyncGenerator<FollowedBatch> {
    const entries = [login!, other!].map((data) => ({ after: 8n, index: 9n, term: 1n, timeMs: 0n, data }));
    yield { entries, revision: 5, awaitedRevision: 0 };
    ended.abort();
  };
  const sizes: number[] = [];
  const propose = async (_field: number, entry: Uint8Array): Promise<void> => {
    const { step } = StandbyEntry.decode(entry);
    if (step?.$case === "followed") sizes.push(step.value.data.length);
  };
  await replicatorOf(standby, { follow }, silentLogger, {
    requests: { linearize: async () => {}, propose },
    upkeep: { diskShortage: () => undefined },
  }).run(ended.signal);
  expect(sizes).toEqual([verb === "takes" ? login!.length : 0, other!.length]);
});
