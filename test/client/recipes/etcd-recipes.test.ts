/** Locks and elections on a real etcd, also in competition with etcdctl, which uses Go's implementation. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { describe, expect, test } from "vitest";
import { Election, Mutex, openSession } from "../../../src/client/recipes/index.js";
import { etcdctlEnvironment, etcdctlProgram, etcdctlVersion, etcdVersion, startEtcd } from "../real-etcd.js";
import { testRecipes, text } from "./recipe-suite.js";
import { testTasks } from "./task-suite.js";
import { testWorkQueue } from "./work-queue-suite.js";

const reason = etcdVersion === undefined ? " (skipped: no etcd here)" : "";
const noEtcdctl = etcdctlVersion === undefined;
const interop = noEtcdctl ? " (skipped: no etcdctl here)" : "";

describe.skipIf(etcdVersion === undefined)(`recipes${reason}`, () => {
  const current = testRecipes(() => startEtcd());
  testTasks(current, startEtcd);
  testWorkQueue(current);

  test.skipIf(noEtcdctl)(`a lock excludes Go's lock and is excluded by it${interop}`, async () => {
    const { client, name, endpoint, keysOf, untilQueued } = current();
    await using session = await openSession(client);
    const held = await new Mutex(session, name).lock();
    const theirs = spawn(etcdctlProgram, [`--endpoints=${endpoint}`, "lock", name], {
      env: etcdctlEnvironment,
    });
    const printed = once(theirs.stdout, "data");
    await untilQueued(2);
    expect(theirs.stdout.readableLength).toBe(0);
    await held.unlock();
    const [key] = (await printed) as [Buffer];
    const waiting = new Mutex(session, name).lock();
    await untilQueued(2);
    expect((await keysOf())[0]).toBe(key.toString().trim());
    theirs.kill("SIGINT");
    await waiting;
    if (theirs.exitCode === null) await once(theirs, "exit");
  });

  test.skipIf(noEtcdctl)(`an election takes turns with Go's election${interop}`, async () => {
    const { client, name, endpoint, untilQueued } = current();
    await using session = await openSession(client);
    const election = new Election(client, name);
    const led = await election.campaign(session, "ours");
    const theirs = spawn(etcdctlProgram, [`--endpoints=${endpoint}`, "elect", name, "theirs"], {
      env: etcdctlEnvironment,
    });
    const printed = once(theirs.stdout, "data");
    await untilQueued(2);
    await led.resign();
    await printed;
    expect(text((await election.leader()).kv.value)).toBe("theirs");
    const waiting = election.campaign(session, "ours again");
    await untilQueued(2);
    theirs.kill("SIGINT");
    await waiting;
    if (theirs.exitCode === null) await once(theirs, "exit");
  });
});
