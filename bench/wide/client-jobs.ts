/** The jobs of our TypeScript client and its recipes. Both servers get the same client, as the package ships it. */
import { strict as assert } from "node:assert";
import { randomBytes } from "node:crypto";
import { createRequire } from "node:module";
import { join } from "node:path";
import type { QuorateClient } from "../../src/client/index.js";
import { startAll } from "../../test/support/cleanup.js";
import { repositoryRoot } from "../../test/support/processes/server-binary.js";
import { type Job, on, onBothStores, type Run, storePrefix } from "./job.js";
import { jobMsMax } from "./programs.js";

const load = createRequire(join(repositoryRoot, "package.json"));
const library = () => load("quorate/client") as typeof import("../../src/client/index.js");
const recipes = () => load("quorate/recipes") as typeof import("../../src/client/recipes/index.js");
const numbers = { codec: Number };

/** Random text, which no store can compress away. */
export function textOf(bytes: number): string {
  return randomBytes(bytes).toString("base64url").slice(0, bytes);
}

export function storedKeyOf({ keys }: Run, number: number): string {
  return `${storePrefix}${String((number * 7_919) % keys).padStart(9, "0")}`;
}

export async function countKeys({ cluster }: Run, prefix: string): Promise<number> {
  await using client = cluster.processes.connect();
  return Number((await client.kv.get(prefix, { prefix: true, countOnly: true })).count);
}

/** Times `count` steps. Each of the `clients` waits for its step before it takes the next number. */
export function repeat(
  run: Run,
  step: (number: number, client: number) => Promise<unknown>,
): Promise<number> {
  let taken = 0;
  const work = async (_: unknown, client: number): Promise<void> => {
    while (taken < run.count) await step(taken++, client);
  };
  return run.timed(() => Promise.all(Array.from({ length: run.clients }, work)));
}

function withClient(job: (client: QuorateClient, run: Run) => Promise<number>): Job["run"] {
  return async (run) => {
    await using client = library().connect({
      ...run.cluster.processes.access,
      endpoints: run.cluster.endpoints,
    });
    // A recipe waits through any outage, until its client is closed.
    using _timer = setTimeout(() => void client.close(), jobMsMax);
    await client.get("absent");
    return await job(client, run);
  };
}

const put = withClient(async (client, run) => {
  const value = textOf(run.bytes);
  const ms = await repeat(run, (number) => client.put(`${run.prefix}${number}`, value));
  assert.equal(await countKeys(run, run.prefix), run.count);
  return ms;
});

const get = withClient((client, run) =>
  repeat(run, async (number) =>
    assert.equal((await client.get(storedKeyOf(run, number)))?.length, run.bytes),
  ),
);

const pages = withClient((client, run) =>
  repeat(run, async () => {
    let bytes = 0;
    for await (const { kvs } of client.kv.pages(storePrefix))
      for (const { value } of kvs) bytes += value.length;
    assert.equal(bytes, run.keys * run.bytes);
  }),
);

const live = withClient((client, run) =>
  repeat(run, async () => {
    await using copy = await client.live(storePrefix);
    assert.equal(copy.size, run.keys);
  }),
);

const update = withClient(async (client, run) => {
  const ms = await repeat(run, () => client.update(run.prefix, (count = 0) => count + 1, numbers));
  assert.equal(await client.get(run.prefix, numbers), run.count);
  return ms;
});

const stm = withClient(async (client, run) => {
  const ms = await repeat(run, (number) =>
    client.stm(async (tx) => {
      for (const key of [2 * number, 2 * number + 1].map((at) => `${run.prefix}${at % run.keys}`))
        tx.put(key, ((await tx.get(key, numbers)) ?? 0) + 1, numbers);
    }),
  );
  const { kvs } = await client.kv.get(run.prefix, { prefix: true });
  assert.equal(
    kvs.reduce((sum, { value }) => sum + Number(value), 0),
    2 * run.count,
  );
  return ms;
});

const watch = withClient(async (client, run) => {
  const { header } = await client.kv.get(run.prefix);
  const batches = client.watch(run.prefix, { startRevision: header!.revision + 1n })[Symbol.asyncIterator]();
  return await repeat(run, async (number) => {
    const [{ value }] = await Promise.all([batches.next(), client.put(run.prefix, String(number))]);
    assert.equal(String(value?.events[0]?.kv.value), String(number));
  });
});

const putWithTtl = withClient(async (client, run) => {
  const ms = await repeat(run, (number) => client.put(`${run.prefix}${number}`, "here", { ttl: 3_600 }));
  assert.equal(await countKeys(run, run.prefix), run.count);
  return ms;
});

const mutex = withClient(async (client, run) => {
  const { Mutex, openSession } = recipes();
  await using session = await openSession(client);
  return await repeat(run, async () => {
    const held = await new Mutex(session, run.prefix).lock();
    const { succeeded } = await client.txn().if(held.isOwner()).then(library().put("guarded", "")).commit();
    assert(succeeded, "a holder has lost its lock");
    await held.unlock();
  });
});

const election = withClient(async (client, run) => {
  const { Election, openSession } = recipes();
  await using sessions = await startAll(Array.from({ length: run.clients }), () => openSession(client));
  const office = new Election(client, run.prefix);
  return await repeat(run, async (number, at) => {
    const leadership = await office.campaign(sessions[at]!, String(number));
    assert.equal(String((await office.leader()).kv.value), String(number));
    await leadership.resign();
  });
});

const workQueue = withClient(async (client, run) => {
  const queue = new (recipes().WorkQueue)(client, run.prefix);
  const left = new Set(Array.from({ length: run.count }, (_, number) => String(number)));
  const { promise: emptied, resolve } = Promise.withResolvers<void>();
  await using workers = await startAll(Array.from({ length: run.clients }), async () =>
    queue.work(async (job, { complete }) => {
      await complete();
      if (left.delete(job) && left.size === 0) resolve();
    }),
  );
  const ms = await run.timed(async () => {
    for (const job of [...left]) await queue.add(job);
    await Promise.race([emptied, ...workers.map(({ done }) => done)]);
  });
  assert.equal(left.size, 0);
  return ms;
});

const discovery = withClient((client, run) => {
  const services = new (recipes().Services)(client.namespace(run.prefix));
  return repeat(run, async (number) => {
    const address = `127.0.0.1:${1_024 + number}`;
    await using _entry = await services.register("shop", address);
    assert((await services.resolve("shop")).some((instance) => instance.address === address));
  });
});

export const clientJobs: readonly Job[] = [
  on("one", "client-put", "{count} puts, one at a time", put, { count: 500 }),
  on("three", "client-put-many-3m", "{count} puts, {clients} at a time", put, { count: 2_000, clients: 100 }),
  on("one", "client-get", "{count} gets, one at a time", get, { count: 1_000 }),
  on("one", "client-get-many", "{count} gets, {clients} at a time", get, { count: 4_000, clients: 100 }),
  ...onBothStores({ id: "client-pages", title: "`pages` of {keys} keys of {bytes} B", run: pages }, 40),
  ...onBothStores({ id: "client-live", title: "`live` copy of {keys} keys of {bytes} B", run: live }, 20),
  on("one", "client-update", "{count} `update`s of one key, {clients} at a time", update, {
    count: 150,
    clients: 4,
  }),
  on("one", "client-stm", "{count} `stm` transactions on {keys} keys, {clients} at a time", stm, {
    count: 400,
    keys: 100,
    clients: 8,
  }),
  on("one", "client-watch", "{count} puts, each until its event", watch, { count: 400 }),
  on("one", "client-ttl", "{count} puts with a `ttl`, {clients} at a time", putWithTtl, {
    count: 600,
    clients: 10,
  }),
  on("one", "client-mutex", "{count} locks with a fenced put, {clients} contenders", mutex, {
    count: 120,
    clients: 5,
  }),
  on("one", "client-election", "{count} terms of an election, {clients} candidates", election, {
    count: 120,
    clients: 5,
  }),
  on("one", "client-queue", "{count} jobs of a work queue, {clients} workers", workQueue, {
    count: 250,
    clients: 4,
  }),
  on("one", "client-discovery", "{count} services registered and resolved, {clients} at a time", discovery, {
    count: 150,
    clients: 10,
  }),
];
