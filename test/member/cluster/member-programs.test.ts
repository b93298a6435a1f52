/** Which members run etcd must stand in the log. Otherwise one entry has two effects, and the members hold different data. */

import { beforeEach, expect, test } from "vitest";
import { type Logger, silentLogger } from "../../../src/base/logger.js";
import type { AppliedRequest } from "../../../src/core/apply/applier.js";
import { decodeEtcdSince } from "../../../src/core/membership/member-record.js";
import { thisMember } from "../../../src/core/ports/peer-transport.js";
import { ClusterMemberAttrSetRequest } from "../../../src/gen/membership.js";
import { MemberPrograms } from "../../../src/member/cluster/member-programs.js";
import type { Parts } from "../fakes.js";

const [own, other] = [1n, 2n];
let written: { readonly id: bigint; readonly etcd: boolean }[];
let reasons: unknown[];
let state: {
  role: string;
  logSaysEtcd: boolean;
  program: "etcd" | "quorate";
  limits: number;
  voters: readonly bigint[];
  privateAhead: boolean;
};
let openedAfter: number | undefined;
let forwarded: { expectsEtcd: boolean };
let programs: MemberPrograms;

beforeEach(() => {
  written = [];
  reasons = [];
  forwarded = { expectsEtcd: false };
  state = {
    role: "leader",
    logSaysEtcd: false,
    program: "etcd",
    limits: 0,
    voters: [own],
    privateAhead: false,
  };
  openedAfter = undefined;
  const membership = {
    members: () => [own, other].map((id) => ({ id, name: `m${id}`, clientUrls: [] })),
    runsEtcd: (id: bigint) => id === other && state.logSaysEtcd,
  };
  const logger: Logger = { ...silentLogger, warn: (_caller, _text, fields) => reasons.push(fields?.reason) };
  const deps = {
    core: {
      forwarded,
      raft: { state },
      state: {
        membership,
        usage: { uses: () => Array(state.limits) },
        get confState() {
          return { voters: state.voters, votersOutgoing: [] };
        },
      },
      applied: 7,
      get hasPrivateAhead() {
        return state.privateAhead;
      },
      logCompaction: {
        get isOpen() {
          return openedAfter !== undefined;
        },
        openAfter: (applied: number) => {
          openedAfter = applied;
        },
        close: () => {
          openedAfter = undefined;
        },
      },
    },
    peers: { about: (id: bigint) => (id === 1n ? thisMember : { program: state.program }) },
    requests: {
      propose: async (_field: number, body: Uint8Array): Promise<AppliedRequest | undefined> => {
        const id = ClusterMemberAttrSetRequest.decode(body).memberID;
        written.push({ id, etcd: decodeEtcdSince(body) > 0 });
        return undefined;
      },
    },
    logger,
  } as unknown as Parts;
  programs = new MemberPrograms({ memberId: own }, deps);
});

test("the leader writes down an etcd member that comes, and lets no private entry pass from then on", async () => {
  await programs.look();
  expect([written, forwarded.expectsEtcd]).toEqual([[{ id: other, etcd: true }], true]);
});

test("other members leave that to the leader, so that limits can still be removed through them", async () => {
  state.role = "follower";
  await programs.look();
  expect([written, forwarded.expectsEtcd]).toEqual([[], false]);
});

test("it waits while a user has a limit, which etcd does not know, and the log says so once", async () => {
  state.limits = 1;
  await programs.look();
  await programs.look();
  expect([written, forwarded.expectsEtcd]).toEqual([[], false]);
  expect(reasons).toEqual([expect.stringContaining("usage limits")]);
  state.limits = 0;
  await programs.look();
  expect(written).toHaveLength(1);
});

test("a member that has its data from etcd learns which of the others run quorate, also as a follower", async () => {
  Object.assign(state, { role: "follower", logSaysEtcd: true, program: "quorate" });
  await programs.look();
  expect(written).toEqual([{ id: other, etcd: false }]);
});

test("if nothing can be written without the etcd member, that one gets the log first, and no private entry follows", async () => {
  state.voters = [own, other];
  await programs.look();
  expect([openedAfter, written]).toEqual([7, [{ id: other, etcd: true }]]);
  state.role = "follower";
  await programs.look();
  expect([openedAfter, forwarded.expectsEtcd]).toEqual([7, true]);
  state.logSaysEtcd = true;
  await programs.look();
  expect([openedAfter, forwarded.expectsEtcd]).toEqual([undefined, false]);
});

test("it does not get the log if that has a private entry, which would end it", async () => {
  Object.assign(state, { voters: [own, other], privateAhead: true });
  await programs.look();
  expect([openedAfter, written]).toEqual([undefined, []]);
  expect(reasons).toEqual([expect.stringContaining("can not be committed")]);
});
