/** The jobs of the JSON API, over HTTP/1.1 with kept connections. */
import { strict as assert } from "node:assert";
import { Agent } from "node:http";
import { prefixEnd } from "../../src/client/index.js";
import { deferred } from "../../test/support/cleanup.js";
import { jsonLines, openPost, postJson } from "../../test/support/clients/http-post.js";
import { countKeys, repeat, storedKeyOf, textOf } from "./client-jobs.js";
import { type Job, on, type Run, storePrefix } from "./job.js";
import { jobMsMax } from "./programs.js";

interface Pairs {
  readonly kvs: readonly { readonly value: string }[];
}

type Call = (path: string, body: object) => Promise<unknown>;

const base64 = (text: string | Uint8Array): string => Buffer.from(text).toString("base64");
const store = { key: base64(storePrefix), range_end: base64(prefixEnd(Buffer.from(storePrefix))) };
const urlOf = ({ cluster }: Run, path: string): string => `http://${cluster.endpoints[0]}/v3/${path}`;

function withCalls(job: (call: Call, run: Run) => Promise<number>): Job["run"] {
  return async (run) => {
    const agent = new Agent({ keepAlive: true });
    await using _agent = deferred(() => agent.destroy());
    using _timer = setTimeout(() => agent.destroy(), jobMsMax);
    return await job(async (path, request) => {
      const { status, body } = await postJson(urlOf(run, path), request, { agent });
      if (status !== 200) throw new Error(`${path}: ${JSON.stringify(body)}`);
      return body;
    }, run);
  };
}

const put = withCalls(async (call, run) => {
  const value = base64(textOf(run.bytes));
  const ms = await repeat(run, (number) => call("kv/put", { key: base64(`${run.prefix}${number}`), value }));
  assert.equal(await countKeys(run, run.prefix), run.count);
  return ms;
});

const txn = withCalls(async (call, run) => {
  const value = base64(textOf(run.bytes));
  const putOf = (key: string) => ({ request_put: { key: base64(`${run.prefix}${key}`), value } });
  const ms = await repeat(run, (number) =>
    call("kv/txn", { success: Array.from({ length: run.keys }, (_, at) => putOf(`${number}/${at}`)) }),
  );
  assert.equal(await countKeys(run, run.prefix), run.count * run.keys);
  return ms;
});

const get = withCalls((call, run) =>
  repeat(run, async (number) => {
    const { kvs } = (await call("kv/range", { key: base64(storedKeyOf(run, number)) })) as Pairs;
    assert.equal(Buffer.byteLength(kvs[0]!.value, "base64"), run.bytes);
  }),
);

const list = withCalls((call, run) =>
  repeat(run, async () =>
    assert.equal(((await call("kv/range", { ...store, limit: run.keys })) as Pairs).kvs.length, run.keys),
  ),
);

const keepAlive = withCalls(async (call, run) => {
  const { ID } = (await call("lease/grant", { TTL: 600 })) as { ID: string };
  return repeat(run, async () => {
    const { result } = (await call("lease/keepalive", { ID })) as { result: { TTL: string } };
    assert.equal(result.TTL, "600");
  });
});

/** Reads the events of the first `keys` puts of the store. */
function replay(run: Run): Promise<number> {
  const request = JSON.stringify({ create_request: { ...store, start_revision: 1 } });
  return repeat(run, async () => {
    let events = 0;
    const response = await openPost(urlOf(run, "watch"), request, { signal: AbortSignal.timeout(jobMsMax) });
    for await (const line of jsonLines(response)) {
      events += (line as { result: { events?: unknown[] } }).result.events?.length ?? 0;
      if (events >= run.keys) return;
    }
    throw new Error(`the watch ended after ${events} events`);
  });
}

export const jsonJobs: readonly Job[] = [
  on("one", "json-put", "{count} puts, one client", put, { count: 400 }),
  on("one", "json-put-many", "{count} puts, {clients} clients", put, { count: 1_500, clients: 50 }),
  on("one", "json-get", "{count} gets, one client", get, { count: 600 }),
  on("one", "json-txn", "{count} transactions of {keys} puts", txn, { count: 40, keys: 100 }),
  on("one", "json-keep-alive", "{count} keep-alives", keepAlive, { count: 600 }),
  on("small", "json-list-small", "{count} × list of {keys} keys of {bytes} B", list, { count: 30 }),
  on("large", "json-list-large", "list of {keys} keys of {bytes} B", list, { keys: 30_000 }),
  on("small", "json-replay", "{count} × replay of {keys} events", replay, { count: 4 }),
];
