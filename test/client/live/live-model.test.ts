/** A live copy has exactly the keys of the store after any changes, lost connections and compactions, and its changes lead there. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { connect, del, put, type RequestOp } from "../../../src/client/index.js";
import { startServer } from "../../../src/embedded/testing.js";
import { patienceMs } from "../../support/patience.js";
import { forAllTests } from "../../support/vitest/fixtures.js";
import { runs } from "../../support/vitest/runs.js";
import { startProxy } from "../breaking-proxy.js";

const server = forAllTests(startServer, "stop");
const client = forAllTests(() => server.client());
const proxy = forAllTests(() => startProxy(server.endpoint.replace("http://", "")), "stop");

type Step =
  | { readonly kind: "write"; readonly keys: readonly string[]; readonly value: string }
  | { readonly kind: "delete"; readonly key: string; readonly prefix: boolean }
  | { readonly kind: "compact" | "cut" | "pause" | "resume" | "fresh" };

const key = fc.constantFrom("", "a", "a/b", "b", "ö", "\udcff");
const steps: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant("write"),
      keys: fc.uniqueArray(key, { minLength: 1 }),
      value: fc.string({ maxLength: 3 }),
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("delete"), key, prefix: fc.boolean() }) },
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constantFrom("compact", "cut", "pause", "resume", "fresh") }),
  },
);

/** As in the copy: bytes that are no UTF-8 are characters from U+DC80. */
const bytesOf = (name: string): Uint8Array =>
  Buffer.concat([Buffer.from("p/"), name === "\udcff" ? Buffer.of(0xff) : Buffer.from(name)]);

async function take(step: Step, copy: { fresh(): Promise<void> }): Promise<void> {
  switch (step.kind) {
    case "write": {
      const writes: readonly RequestOp[] = step.keys.map((name) => put(bytesOf(name), step.value));
      await client
        .txn()
        .then(...writes)
        .commit();
      return;
    }
    case "delete":
      await client
        .txn()
        .then(del(bytesOf(step.key), { prefix: step.prefix }))
        .commit();
      return;
    case "compact": {
      const { header } = await client.kv.get("p/");
      // The newest revision may be compacted already.
      await client.kv.compact(header!.revision).catch(() => {});
      return;
    }
    case "fresh":
      // It fails while there is no connection.
      await copy.fresh().catch(() => {});
      return;
    default:
      proxy[step.kind]();
  }
}

async function stored(): Promise<Map<string, string>> {
  const { kvs } = await client.kv.get("p/", { prefix: true });
  const nameOf = (bytes: Uint8Array): string =>
    bytes.at(-1) === 0xff ? "\udcff" : Buffer.from(bytes).toString();
  return new Map(
    kvs.map(({ key: name, value }) => [nameOf(name.subarray(2)), Buffer.from(value).toString()]),
  );
}

test("the copy and its changes agree with the store", async () => {
  const property = fc.property(fc.array(steps, { maxLength: 40 }), async (all) => {
    await using cut = connect({ endpoints: [proxy.endpoint], timeouts: { dialMs: 100 } });
    await using copy = await cut.live("p/", { timeoutMs: patienceMs });
    const replayed = new Map(copy);
    const following = (async () => {
      for await (const { type, key: name, oldValue, newValue } of copy) {
        expect(replayed.get(name)).toBe(oldValue);
        if (type === "put") replayed.set(name, newValue!);
        else replayed.delete(name);
        if (name === "end") return;
      }
    })();
    for (const step of all) await take(step, copy);
    proxy.resume();
    await expect
      .poll(() =>
        copy.fresh().then(
          () => true,
          () => false,
        ),
      )
      .toBe(true);
    expect([...copy]).toEqual([...(await stored())]);
    await client.kv.put("p/end", "");
    await following;
    expect(replayed).toEqual(await stored());
    await client.kv.delete("p/", { prefix: true });
  });
  await fc.assert(property, { numRuns: runs(60) });
});
