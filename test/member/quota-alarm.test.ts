/**
 * If this fails, a cluster that once was full refuses writes until an operator comes, although it has room. Or a member is filled
 * above its quota by writes that come through others.
 */
import { beforeEach, expect, test } from "vitest";
import { Later } from "../../src/base/async/later.js";
import { type StoreError, storeError } from "../../src/base/etcd/errors.js";
import { silentLogger } from "../../src/base/logger.js";
import type { AlarmRecord } from "../../src/core/apply/alarms.js";
import { RequestField } from "../../src/core/apply/raft-request.js";
import { AlarmRequest, AlarmRequest_AlarmAction, AlarmType } from "../../src/gen/etcdserver.js";
import { keepQuotaAlarm } from "../../src/member/upkeep/quota-alarm.js";
import type { Parts } from "./fakes.js";

const own = 7n;
const other = 8n;
const removed = 9n;
const mebibyte = 1024 * 1024;

let raised: AlarmRecord[];
let spaceLeftBytes: number;
let leads: boolean;
/** The error of each proposal; undefined: it succeeds. */
let refusal: StoreError | undefined;
let disarmed: bigint[];
let timer: (() => void) | undefined;

beforeEach(() => {
  raised = [];
  spaceLeftBytes = 0;
  leads = false;
  refusal = undefined;
  disarmed = [];
  timer = undefined;
});

function start(quotaBytes: number, { autoDisarm = true } = {}): () => void {
  const propose = (field: number, body: Uint8Array): Later<never> => {
    expect(field).toBe(RequestField.Alarm);
    const { action, memberID, alarm } = AlarmRequest.decode(body);
    expect(alarm).toBe(AlarmType.NOSPACE);
    const answer = new Later<never>();
    if (refusal !== undefined) answer.reject(refusal);
    else if (action === AlarmRequest_AlarmAction.ACTIVATE) {
      raised = [...raised, { memberId: memberID, alarm: "NOSPACE" }];
      answer.resolve({ kind: "alarm", alarms: [] } as never);
    } else {
      disarmed.push(memberID);
      raised = raised.filter(({ memberId }) => memberId !== memberID);
      answer.resolve({ kind: "alarm", alarms: [] } as never);
    }
    return answer;
  };
  const options = { memberId: own, autoDisarm, quotaBytes, requestBytesMax: mebibyte };
  return keepQuotaAlarm(options, {
    core: {
      state: {
        replication: { isReadOnly: false },
        alarms: { list: () => raised },
        membership: { member: (id: bigint) => (id === removed ? undefined : {}) },
      },
      raft: {
        get state() {
          return { role: leads ? "leader" : "follower" };
        },
      },
    },
    keys: {
      get spaceLeftBytes() {
        return spaceLeftBytes;
      },
    },
    requests: { propose },
    clock: {
      nowMs: () => 0,
      monotonicMs: () => 0,
      every: (_intervalMs: number, fire: () => void) => {
        timer = fire;
        return () => {
          timer = undefined;
        };
      },
      after: () => expect.unreachable(),
    },
    logger: silentLogger,
    fail: (error: unknown) => {
      throw error;
    },
  } as unknown as Parts);
}

async function look(times = 1): Promise<void> {
  for (let time = 0; time < times; time++) {
    timer!();
    await new Promise(setImmediate);
  }
}

test("a member ends its own alarm only when the largest request has fitted again for 10 s", async () => {
  start(100 * mebibyte);
  raised = [{ memberId: own, alarm: "NOSPACE" }];
  spaceLeftBytes = mebibyte;
  await look(20);
  spaceLeftBytes = 3 * mebibyte;
  await look(9);
  spaceLeftBytes = mebibyte;
  await look();
  spaceLeftBytes = 3 * mebibyte;
  await look(9);
  expect(disarmed).toEqual([]);
  await look();
  expect(disarmed).toEqual([own]);
  await look(20);
  expect(disarmed).toEqual([own]);
});

test("with a quota below the largest request, a quarter of it is room enough", async () => {
  start(mebibyte);
  raised = [{ memberId: own, alarm: "NOSPACE" }];
  spaceLeftBytes = mebibyte / 2;
  await look(10);
  expect(disarmed).toEqual([own]);
});

test("alarms of other members and other kinds stay, those of removed members go with the leader", async () => {
  start(100 * mebibyte);
  spaceLeftBytes = 50 * mebibyte;
  raised = [
    { memberId: own, alarm: "CORRUPT" },
    { memberId: other, alarm: "NOSPACE" },
    { memberId: removed, alarm: "NOSPACE" },
  ];
  await look();
  expect(disarmed).toEqual([]);
  leads = true;
  await look();
  expect(disarmed).toEqual([removed]);
});

test("it tries again after a failure, and not after the stop", async () => {
  const stop = start(100 * mebibyte);
  spaceLeftBytes = 50 * mebibyte;
  raised = [{ memberId: own, alarm: "NOSPACE" }];
  refusal = storeError("Timeout");
  await look(10);
  refusal = undefined;
  await look();
  expect(disarmed).toEqual([own]);
  stop();
  expect(timer).toBeUndefined();
});

test("a member that writes through others fill above its quota raises the alarm, and after a disarm only with the next write", async () => {
  start(100 * mebibyte, { autoDisarm: false });
  spaceLeftBytes = 1;
  await look();
  expect(raised).toEqual([]);
  spaceLeftBytes = -1;
  await look();
  expect(raised).toEqual([{ memberId: own, alarm: "NOSPACE" }]);
  raised = [];
  await look(20);
  expect(raised).toEqual([]);
  spaceLeftBytes = -2;
  await look();
  expect(raised).toEqual([{ memberId: own, alarm: "NOSPACE" }]);
  spaceLeftBytes = 50 * mebibyte;
  await look(20);
  expect(disarmed).toEqual([]);
});
