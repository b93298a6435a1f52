/**
 * The JSON API as curl and scripts use it. Responses are compared as values, because order and spacing differ
 * between releases of etcd.
 */
import { describe, expect, test } from "vitest";
import { refusedRequests, sameRequests } from "../net/api/json/request-forms.js";
import { httpChunks, jsonLines, openPost, postJson } from "../support/clients/http-post.js";
import { TestWebSocket } from "../support/clients/web-socket.js";
import { isAtLeast } from "../support/processes/server-binary.js";
import { describeTargets, type TargetCluster } from "./targets.js";

function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}

/** Sends the calls to the members in turn. */
class JsonApi {
  private calls = 0;

  constructor(private readonly cluster: TargetCluster) {}

  post(path: string, body: object | string): Promise<{ readonly status: number; readonly body: unknown }> {
    return postJson(this.url(path), body, { tls: this.cluster.cluster.tls });
  }

  /** Returns the response body of a call that must succeed. */
  async ok(path: string, body: object | string): Promise<Answer> {
    const answer = await this.post(path, body);
    expect(answer.status, JSON.stringify(answer.body)).toBe(200);
    return answer.body as Answer;
  }

  /** Passes the responses of a stream to `use` one by one, then closes the stream. */
  async stream(
    path: string,
    body: string,
    use: (next: () => Promise<unknown>) => Promise<void>,
  ): Promise<void> {
    const closing = new AbortController();
    const response = await openPost(this.url(path), body, {
      tls: this.cluster.cluster.tls,
      signal: closing.signal,
    });
    const lines = jsonLines(response);
    try {
      await use(async () => (await lines.next()).value);
    } finally {
      closing.abort();
    }
  }

  /**
   * Passes the chunks of a streamed response to `use`, each parsed as JSON. OpenStack's etcd3gw reads a watch in this way, and gets
   * no more events after a chunk that is not a whole answer.
   */
  async chunks(
    path: string,
    body: object,
    use: (next: () => Promise<Chunk>) => Promise<void>,
  ): Promise<void> {
    const chunks = httpChunks(this.url(path), JSON.stringify(body), this.cluster.cluster.tls);
    try {
      await use(async () => JSON.parse((await chunks.next()).value ?? "null").result);
    } finally {
      await chunks.return(undefined);
    }
  }

  /** Opens a WebSocket for a stream of requests. */
  socket(path: string): Promise<TestWebSocket> {
    return TestWebSocket.open(this.url(path), { tls: this.cluster.cluster.tls });
  }

  private url(path: string): string {
    const { endpoints, cluster } = this.cluster;
    const endpoint = endpoints[this.calls++ % endpoints.length]!;
    return `${cluster.tls === undefined ? "http" : "https"}://${endpoint}/v3/${path}`;
  }
}

interface Answer {
  readonly header: { readonly revision: string };
  readonly [field: string]: unknown;
}

interface Chunk {
  readonly created?: true;
  readonly events?: readonly { readonly kv: Pairs[0]; readonly prev_kv?: Pairs[0] }[];
  readonly kv?: Pairs[0];
  readonly blob?: string;
  readonly remaining_bytes?: string;
}

type Pairs = readonly { readonly value?: string }[];

const cases: Readonly<Record<string, (api: JsonApi) => Promise<void>>> = {
  "a defragmentation answers with an empty object": async (api) => {
    expect(await api.ok("maintenance/defragment", {})).toEqual({});
  },
  "put, range, delete: bytes in base64, 64-bit integers as strings, unset fields omitted": async (api) => {
    const [key, value] = [base64("json/a"), base64("\u0000ü")];
    const { header } = await api.ok("kv/put", { key, value });
    expect(header).toEqual({
      cluster_id: expect.stringMatching(/^\d+$/),
      member_id: expect.stringMatching(/^\d+$/),
      revision: expect.stringMatching(/^\d+$/),
      raft_term: expect.stringMatching(/^\d+$/),
    });
    const { revision } = header;
    const pair = { key, value, create_revision: revision, mod_revision: revision, version: "1" };
    expect(await api.ok("kv/range", { key })).toEqual({ header: expect.anything(), kvs: [pair], count: "1" });
    // Both names of a field are accepted, integers may be numbers, and unknown fields are ignored.
    const both = { key, rangeEnd: base64("json/b"), revision: Number(revision), count_only: true, later: {} };
    expect(await api.ok("kv/range", both)).toEqual({ header: expect.anything(), count: "1" });
    const gone = await api.ok("kv/deleterange", { key, prev_kv: true });
    expect(gone).toEqual({ header: expect.anything(), deleted: "1", prev_kvs: [pair] });
    expect(await api.ok("kv/range", { key })).toEqual({ header: expect.anything() });
  },
  "a transaction compares, puts and reads, also in a nested transaction": async (api) => {
    const key = base64("json/txn");
    const request = {
      compare: [{ key, target: "CREATE", result: "EQUAL", create_revision: "0" }],
      success: [{ request_put: { key, value: base64("1") } }, { request_range: { key } }],
      failure: [
        {
          request_txn: {
            compare: [{ key, target: "VALUE", value: base64("1") }],
            success: [{ request_delete_range: { key } }],
          },
        },
      ],
    };
    const first = await api.ok("kv/txn", request);
    expect(first).toMatchObject({
      succeeded: true,
      responses: [
        { response_put: {} },
        { response_range: { kvs: [{ key, value: base64("1") }], count: "1" } },
      ],
    });
    const second = await api.ok("kv/txn", request);
    expect(second.succeeded).toBe(undefined);
    expect(second).toMatchObject({
      responses: [
        { response_txn: { succeeded: true, responses: [{ response_delete_range: { deleted: "1" } }] } },
      ],
    });
  },
  "errors have a code, a message and a matching HTTP status": async (api) => {
    const key = base64("json/error");
    const failures: readonly (readonly [
      path: string,
      body: string,
      status: number,
      code: number,
      message: RegExp,
    ])[] = [
      ["kv/range", `{"key":"${key}","revision":"1000000"}`, 400, 11, /future revision/],
      ["kv/put", "", 400, 3, /key is not provided/],
      ["lease/revoke", '{"ID":"999"}', 404, 5, /requested lease not found/],
      ["kv/range", '{"key":', 400, 3, /unexpected EOF/],
      ["kv/range", '{"key":"?"}', 400, 3, /./],
      ["kv/range", '{"revision":"x"}', 400, 3, /./],
      ["kv/range", "[]", 400, 3, /./],
    ];
    for (const [path, body, status, code, message] of failures) {
      expect(await api.post(path, body), `${path} ${body}`).toEqual({
        status,
        body: expect.objectContaining({ code, message: expect.stringMatching(message) }),
      });
    }
  },
  "a lease: grant, keep-alive by a stream, time to live with keys, revoke": async (api) => {
    const { ID, TTL } = await api.ok("lease/grant", { TTL: "600" });
    expect(TTL).toBe("600");
    const key = base64("json/leased");
    await api.ok("kv/put", { key, value: "", lease: ID });
    await api.stream("lease/keepalive", `{"ID":"${ID}"} {"ID":"999"}`, async (next) => {
      expect(await next()).toMatchObject({ result: { ID, TTL: "600" } });
      // Lease 999 does not exist, so its TTL is 0, and a zero is omitted.
      expect(await next()).toEqual({ result: { header: expect.anything(), ID: "999" } });
      expect(await next()).toBe(undefined);
    });
    for (const path of ["lease/timetolive", "kv/lease/timetolive"]) {
      const shown = await api.ok(path, { ID, keys: true });
      expect(shown).toMatchObject({ ID, grantedTTL: "600", keys: [key] });
    }
    expect((await api.ok("lease/leases", {})).leases).toContainEqual({ ID });
    await api.ok("kv/lease/revoke", { ID });
    expect((await api.ok("kv/range", { key })).count).toBe(undefined);
  },
  "a watch streams past and new events": async (api) => {
    const key = base64("json/watched");
    const { header } = await api.ok("kv/put", { key, value: base64("1") });
    const create = { create_request: { key, start_revision: header.revision, prev_kv: true } };
    await api.stream("watch", JSON.stringify(create), async (next) => {
      expect(await next()).toMatchObject({ result: { created: true } });
      const first = { key, value: base64("1"), mod_revision: header.revision, version: "1" };
      expect(await next()).toMatchObject({ result: { events: [{ kv: first }] } });
      await api.ok("kv/deleterange", { key });
      expect(await next()).toMatchObject({
        result: { events: [{ type: "DELETE", kv: { key }, prev_kv: first }] },
      });
    });
  },
  "the hash of the whole store is equal on all members, and changes with a lease": async (api) => {
    const hashes = async (): Promise<ReadonlySet<unknown>> => {
      const answers = [await api.ok("maintenance/hash", {}), await api.ok("maintenance/hash", "")];
      return new Set([...answers, await api.ok("maintenance/hash", {})].map(({ hash }) => hash));
    };
    await api.ok("kv/put", { key: base64("json/hashed") });
    await expect.poll(async () => (await hashes()).size).toBe(1);
    const [before] = await hashes();
    expect(before).toEqual(expect.any(Number));
    const { ID } = await api.ok("lease/grant", { TTL: "600" });
    await expect.poll(async () => (await hashes()).size).toBe(1);
    expect(await hashes()).not.toContain(before);
    await api.ok("lease/revoke", { ID });
  },
  "through a WebSocket, each message is a request or a response of a stream": async (api) => {
    const key = base64("json/socket");
    const socket = await api.socket("watch");
    const messages = socket.messages();
    const next = async (): Promise<unknown> => JSON.parse((await messages.next()).value!.text);
    socket.send(JSON.stringify({ create_request: { key } }));
    expect(await next()).toMatchObject({ result: { created: true } });
    await api.ok("kv/put", { key, value: base64("1") });
    expect(await next()).toMatchObject({ result: { events: [{ kv: { key, value: base64("1") } }] } });
    socket.send(JSON.stringify({ cancel_request: { watch_id: "0" } }));
    expect(await next()).toMatchObject({ result: { canceled: true } });
    socket.socket.destroy();
  },
  "large values are read with one range, one transaction and one watch, while small puts go on": async (
    api,
  ) => {
    const key = base64("json/large/");
    const all = { key, range_end: base64("json/large0") };
    const value = base64("0123456789".repeat(100_000));
    const first = await api.ok("kv/put", { key, value });
    for (const name of "123") await api.ok("kv/put", { key: base64(`json/large/${name}`), value });
    let isOver = false;
    const reads = Promise.all([
      api.ok("kv/range", all),
      api.ok("kv/txn", { success: [{ request_range: all }, { request_range: all }] }),
    ]).finally(() => {
      isOver = true;
    });
    while (!isOver) await api.ok("kv/put", { key: base64("json/small") });
    const [{ kvs }, { responses }] = await reads;
    const values = (pairs: unknown): unknown => (pairs as Pairs).map((pair) => pair.value === value);
    expect(values(kvs)).toEqual([true, true, true, true]);
    for (const { response_range } of responses as readonly { readonly response_range: { kvs: Pairs } }[])
      expect(values(response_range.kvs)).toEqual([true, true, true, true]);
    const create = { create_request: { ...all, start_revision: first.header.revision } };
    await api.stream("watch", JSON.stringify(create), async (next) => {
      for (let seen = 0; seen < 4;) {
        const { events = [] } = ((await next()) as { result: { events?: { kv: Pairs[0] }[] } }).result;
        for (const { kv } of events) expect(kv?.value === value).toBe(true);
        seen += events.length;
      }
    });
    await api.ok("kv/deleterange", all);
  },
  "each answer of a stream is one chunk of HTTP: large values, transactions, history, elections, backups":
    async (api) => {
      const key = base64("json/chunk/");
      const all = { key, range_end: base64("json/chunk0") };
      const value = base64("0123456789".repeat(150_000));
      let revision = "";
      const isWhole = ({ value: found }: Pairs[0] = {}): boolean => found === value;
      await api.chunks("watch", { create_request: { ...all, prev_kv: true } }, async (next) => {
        expect(await next()).toMatchObject({ created: true });
        revision = (await api.ok("kv/put", { key, value })).header.revision;
        await api.ok("kv/put", { key, value });
        expect((await next()).events?.map(({ kv }) => isWhole(kv))).toEqual([true]);
        expect((await next()).events?.map(({ kv, prev_kv }) => [isWhole(kv), isWhole(prev_kv)])).toEqual([
          [true, true],
        ]);
        const success = Array.from({ length: 100 }, (_, index) => ({
          request_put: { key: base64(`json/chunk/${index}`), value: value.slice(0, 12_000) },
        }));
        await api.ok("kv/txn", { success });
        expect((await next()).events).toHaveLength(100);
      });
      await api.chunks("watch", { create_request: { ...all, start_revision: revision } }, async (next) => {
        expect(await next()).toMatchObject({ created: true });
        for (let count = 0; count < 102;) count += (await next()).events!.length;
      });
      const { ID: lease } = await api.ok("lease/grant", { TTL: "600" });
      const name = base64("json/chunk-election");
      await api.ok("election/campaign", { name, lease, value });
      await api.chunks("election/observe", { name }, async (next) => {
        expect(isWhole((await next()).kv)).toBe(true);
      });
      await api.ok("lease/revoke", { ID: lease });
      await api.chunks("maintenance/snapshot", {}, async (next) => {
        for (let left = "1"; left !== "0";) {
          const piece = await next();
          const { blob = "", remaining_bytes = "0" } = piece;
          expect(blob.length).toBeGreaterThan(0);
          // Scripts look for the text {"result":{"blob":
          expect(Object.keys(piece).filter((name) => name !== "remaining_bytes")[0]).toBe("blob");
          left = remaining_bytes;
        }
      });
      await api.ok("kv/deleterange", all);
    },
  "a lock and an election": async (api) => {
    const { ID: lease } = await api.ok("lease/grant", { TTL: "600" });
    const { key: lock } = await api.ok("lock/lock", { name: base64("json/lock"), lease });
    await api.ok("lock/unlock", { key: lock });
    const name = base64("json/election");
    const { leader } = await api.ok("election/campaign", { name, lease, value: base64("a") });
    await api.stream("election/observe", JSON.stringify({ name }), async (next) => {
      expect(await next()).toMatchObject({ result: { kv: { value: base64("a") } } });
      await api.ok("election/proclaim", { leader, value: base64("b") });
      expect(await next()).toMatchObject({ result: { kv: { value: base64("b") } } });
    });
    await api.ok("election/resign", { leader });
    await api.ok("lease/revoke", { ID: lease });
  },
};

// Known bug (network): Malformed JSON crashed the server.
const crashTitle = "a transaction with a hole in it is refused, and nobody crashes (7889)";

async function sendHoles(api: JsonApi): Promise<void> {
  const refused = (message: string): object => ({
    status: 400,
    body: { code: 3, message: expect.stringContaining(message) },
  });
  expect(await api.post("kv/txn", '{"compare":[null]}')).toEqual(refused("null"));
  expect(await api.post("kv/txn", '{"success":[{}]}')).toEqual(refused("key not found"));
  await api.ok("kv/range", { key: base64("json/hole") });
}

const formsTitle = "a value in an unusual form is read or refused as by etcd, and never as another value";

async function sendForms(api: JsonApi): Promise<void> {
  for (const key of ["f", "fo", "foo"]) await api.ok("kv/put", { key: base64(key) });
  await api.ok("kv/put", { key: "/+8=" });
  for (const [path, unusual, usual] of sameRequests) {
    const answer = await api.ok(path, unusual);
    expect({ ...answer, header: {} }, unusual).toEqual({ ...(await api.ok(path, usual)), header: {} });
    if (path === "kv/range") expect(answer.count, unusual).toMatch(/^[13]$/);
  }
  const nested = `{"x":${"[".repeat(100_000)}${"]".repeat(100_000)}}`;
  for (const [path, written, message] of [
    ...refusedRequests,
    ["kv/range", nested, "exceeded max depth"] as const,
  ]) {
    expect(await api.post(path, written), written).toEqual({
      status: 400,
      body: { code: 3, message: expect.stringContaining(message) },
    });
  }
}

describe("JSON API", () => {
  describeTargets([...Object.keys(cases), crashTitle, formsTitle], (cluster) => {
    for (const [title, run] of Object.entries(cases)) test(title, () => run(new JsonApi(cluster)));
    if (isAtLeast(cluster.target.binary.version, 3, 6))
      test(crashTitle, () => sendHoles(new JsonApi(cluster)));
    else test.skip(`${crashTitle} (left out: etcd 3.4 does)`, () => undefined);
    if (isAtLeast(cluster.target.binary.version, 3, 7))
      test(formsTitle, () => sendForms(new JsonApi(cluster)));
    else test.skip(`${formsTitle} (left out: etcd 3.4 has other rules)`, () => undefined);
  });
});
