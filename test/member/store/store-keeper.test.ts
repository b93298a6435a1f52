/**
 * A member stops when its store can not be written or read. If these fail, a leader with a broken store stays
 * the leader. It has no snapshot to send, so a member that needs one never catches up.
 */
import { expect, test } from "vitest";
import { DamageError } from "../../../src/base/etcd/errors.js";
import { silentLogger } from "../../../src/base/logger.js";
import { ampleRoom } from "../../../src/core/ports/disk-headroom.js";
import type { PeerTransport } from "../../../src/core/ports/peer-transport.js";
import type { RevisionStore, StoreSnapshot } from "../../../src/core/ports/revision-store.js";
import type { Message } from "../../../src/core/raft/message.js";
import { noBackups } from "../../../src/member/ports.js";
import { LogCompactor } from "../../../src/member/store/log-compactor.js";
import { StoreKeeper, type StoreKeeperDeps } from "../../../src/member/store/store-keeper.js";
import { LocalUpkeep } from "../../../src/member/upkeep/local-upkeep.js";
import { electedCluster } from "../../core/lease/core-cluster.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { type FakeDriver, fakeDriver, type Parts } from "../fakes.js";

/** A leader's store keeper with `store`. Errors that must stop the member go to `failures`. */
function keeperOf(
  store: Partial<RevisionStore>,
  headroom = ampleRoom,
  peers: Partial<PeerTransport> = {},
): {
  readonly keeper: StoreKeeper;
  readonly driver: FakeDriver;
  readonly failures: unknown[];
} {
  const cluster = electedCluster(1);
  const failures: unknown[] = [];
  const driver = fakeDriver();
  const deps: Partial<StoreKeeperDeps> = {
    memory: testMemory,
    core: cluster.leader.core,
    driver,
    peers: peers as Parts["peers"],
    rebuild: async () => cluster.leader.core.state,
    logger: silentLogger,
    headroom,
    space: headroom,
    fail: (error) => failures.push(error),
  };
  const idle: Partial<RevisionStore> = {
    pendingBytes: 1,
    flushBytes: 2,
    durableApplied: { index: 0, term: 0 },
    check: async () => {},
  };
  const keeper = new StoreKeeper({ ...idle, ...store } as RevisionStore, deps as StoreKeeperDeps);
  new LogCompactor({ ...(deps as Parts), keeper, archive: noBackups });
  return { keeper, driver, failures };
}

const snapshot = { type: "MsgSnap", to: 2n, snapshot: { metadata: { index: 1, term: 1 } } } as Message;
const triggers: Readonly<Record<string, (keeper: StoreKeeper, driver: FakeDriver) => void>> = {
  "an image must be sent": (_, driver) => driver.report({ snapshotMessages: [snapshot] }),
  "a caller waits for the flush": (keeper) => void keeper.flushTo(1),
  "the log must be cut": (_, driver) => driver.report({ logCompactionDue: true }),
  "changes have waited for a long time": (keeper) => {
    for (let tick = 0; tick < 100; tick++) keeper.tick();
  },
};

test.for(Object.entries(triggers))("a failed flush stops the member if %s", async ([, trigger]) => {
  const broken = new Error("the disk is broken");
  const { keeper, driver, failures } = keeperOf({ flush: () => Promise.reject(broken) });
  trigger(keeper, driver);
  await new Promise((resolve) => setImmediate(resolve));
  expect(failures[0]).toBe(broken);
});

test("on a full disk a flush is put off until there is room, and gets the reserve if something waits for it", async () => {
  let flushes = 0;
  const headroom = { kept: false, used: false };
  const store = {
    flush: async () => {
      flushes++;
      Object.assign(keeper.store, { durableApplied: { index: 1, term: 1 } });
    },
    dropUnread: () => {},
  };
  const { keeper, driver } = keeperOf(store, { ...ampleRoom, fits: (_bytes, reserve) => headroom[reserve] });
  const wait = () => triggers["changes have waited for a long time"]!(keeper, driver);
  wait();
  expect(flushes).toBe(0);
  triggers["a caller waits for the flush"]!(keeper, driver);
  await new Promise((resolve) => setImmediate(resolve));
  expect(flushes).toBe(0);
  headroom.used = true;
  keeper.tick();
  await new Promise((resolve) => setImmediate(resolve));
  expect(flushes).toBe(1);
  headroom.kept = true;
  wait();
  await new Promise((resolve) => setImmediate(resolve));
  expect(flushes).toBe(2);
});

test("a log that fills the disk is cut each time it is large again, but seldom if a cut does not make it small", async () => {
  const headroom = { ...ampleRoom, logIsLarge: true };
  const cuts: number[] = [];
  let heartbeat = 0;
  // A cut begins with a flush, and nothing else is pending.
  const { driver } = keeperOf({ pendingBytes: 0, flush: async () => void cuts.push(heartbeat) }, headroom);
  const heartbeats = async (count: number) => {
    for (const end = heartbeat + count; heartbeat < end; heartbeat++) {
      driver.passTick();
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  await heartbeats(21);
  expect(cuts).toEqual([0, 20]);
  headroom.logIsLarge = false;
  await heartbeats(1);
  headroom.logIsLarge = true;
  await heartbeats(5);
  expect(cuts).toEqual([0, 20, 22]);
});

test("damage found while a snapshot is sent stops the member, so that another one can lead", async () => {
  const damage = new DamageError("a record is damaged");
  const damaged: Partial<StoreSnapshot> = {
    applied: { index: 10, term: 1 },
    async *chunks() {
      yield new Uint8Array(1);
      throw damage;
    },
  };
  const peers: Partial<PeerTransport> = {};
  const store = { flush: async () => {}, openSnapshot: async () => damaged as StoreSnapshot };
  const { keeper, failures } = keeperOf(store, ampleRoom, peers);
  const sent = await new Promise<StoreSnapshot>((resolve) => {
    peers.sendSnapshot = async (_message, guarded) => {
      resolve(guarded);
      return true;
    };
    keeper.streamSnapshot(snapshot);
  });
  const readAll = async (): Promise<void> => {
    for await (const _chunk of sent.chunks());
  };
  await expect(readAll()).rejects.toBe(damage);
  expect(failures).toEqual([damage]);
});

test("a caller that comes while an older flush runs waits for no other write", async () => {
  const ends: (() => void)[] = [];
  const flush = (): Promise<void> =>
    new Promise((resolve) => {
      const index = ends.length + 1;
      ends.push(() => {
        Object.assign(keeper.store, { durableApplied: { index, term: 1 } });
        resolve();
      });
    });
  // The second entry changes no key, so nothing else makes the store flush.
  const { keeper } = keeperOf({ flush, pendingBytes: 0 });
  const first = keeper.flushTo(1);
  const second = keeper.flushTo(2);
  await new Promise((resolve) => setImmediate(resolve));
  ends[0]!();
  await first;
  await new Promise((resolve) => setImmediate(resolve));
  expect(ends).toHaveLength(2);
  ends[1]!();
  await second;
});

test("`etcdctl defrag` at a member that is receiving another store defragments that one, as in etcd", async () => {
  const defragmented: string[] = [];
  const storeNamed = (name: string): Partial<RevisionStore> => ({
    pendingBytes: 0,
    durableApplied: { index: 9, term: 1 },
    close: async () => {},
    freeState: () => {},
    defragment: async () => {
      defragmented.push(name);
    },
  });
  const { keeper } = keeperOf(storeNamed("old"));
  const { promise: arrived, resolve: arrive } = Promise.withResolvers<RevisionStore>();
  const received = {
    applied: { index: 9, term: 1 },
    install: () => arrived,
    discard: async () => {},
    keep: async () => {},
  };
  const installed = keeper.install(received, () => {});
  const deps: Partial<Parts> = {
    memory: testMemory,
    keeper,
    headroom: ampleRoom,
    compactor: { finished: async () => {} } as Parts["compactor"],
  };
  const upkeep = new LocalUpkeep({} as never, deps as Parts);
  const defragmentation = upkeep.defragment();
  await new Promise((resolve) => setImmediate(resolve));
  expect(defragmented).toEqual([]);
  arrive(storeNamed("new") as RevisionStore);
  await Promise.all([installed, defragmentation]);
  expect(defragmented).toEqual(["new"]);
});
