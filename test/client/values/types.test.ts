/** The compiler runs these checks (`npm run check:types`). If one fails, a program needs a cast, or a mistake compiles. */
import * as v from "valibot";
import { expectTypeOf, test } from "vitest";
import { z } from "zod";
import {
  compare,
  type DeleteRangeResponse,
  del,
  get,
  type LiveCopy,
  type OperationResult,
  type PutResponse,
  put,
  type QuorateClient,
  type RangeResponse,
  type RequestOp,
  type TxnBuilder,
  type TxnResponse,
} from "../../../src/client/index.js";

const isNew = compare("k", "version", "=", 0);
const Limits = z.object({ max: z.number().default(1) });
const Names = v.pipe(
  v.string(),
  v.transform((text) => text.split(",")),
);

test("a codec types what is read and what is written", () => {
  const program = async (client: QuorateClient) => {
    expectTypeOf(await client.get("k")).toEqualTypeOf<string | undefined>();
    expectTypeOf(await client.get("k", { codec: Limits })).toEqualTypeOf<{ max: number } | undefined>();
    expectTypeOf(await client.get("k", { codec: async (text) => text.length })).toEqualTypeOf<
      number | undefined
    >();
    expectTypeOf(await client.get("k", { codec: JSON.parse })).toBeAny();
    expectTypeOf(await client.update("k", (n = 0) => n + 1, { codec: Number })).toEqualTypeOf<number>();
    expectTypeOf(await client.update("k", (names = []) => names.join(), { codec: Names })).toEqualTypeOf<
      string[]
    >();
    expectTypeOf(
      await client.update("k", (n = 0n) => n + 1n, { codec: { decode: BigInt, encode: String } }),
    ).toBeBigInt();
    expectTypeOf(await client.stm((tx) => tx.get("k", { codec: Names }))).toEqualTypeOf<
      string[] | undefined
    >();
    expectTypeOf(await client.live("k", { codec: Limits })).toEqualTypeOf<LiveCopy<{ max: number }>>();
    expectTypeOf(await client.live("k", { decode: (text, { key }) => key + text })).toEqualTypeOf<
      LiveCopy<string>
    >();
    await client.put("k", {}, { codec: Limits });
    // @ts-expect-error: the schema has a number here.
    await client.put("k", { max: "1" }, { codec: Limits });
    // @ts-expect-error: a write takes the input of a schema.
    await client.update("k", (names = []) => names, { codec: Names });
    // @ts-expect-error: without a codec, a value is text.
    await client.put("k", 1);
    // @ts-expect-error: only a codec gives another type.
    await client.get<number>("k");
  };
  expectTypeOf(program).toBeFunction();
});

test("a transaction's results have the types of its operations", () => {
  const program = async (client: QuorateClient, many: RequestOp[], keys: string[]) => {
    const { succeeded, results, header } = await client
      .txn()
      .if(isNew)
      .then(put("k", "v"))
      .then(get("k"))
      .else(del("k"))
      .commit();
    expectTypeOf(header.revision).toBeBigInt();
    if (succeeded) expectTypeOf(results).toEqualTypeOf<readonly [PutResponse, RangeResponse]>();
    else expectTypeOf(results).toEqualTypeOf<readonly [DeleteRangeResponse]>();
    const guarded = await client.txn().if(isNew).then(get("k")).commit();
    // @ts-expect-error: the condition may have failed.
    guarded.results[0].kvs;
    const reads = await client
      .txn()
      .then(...keys.map((key) => get(key)))
      .commit();
    expectTypeOf(reads.results).toEqualTypeOf<readonly RangeResponse[]>();
    expectTypeOf(
      (
        await client
          .txn()
          .then(...many)
          .commit()
      ).results,
    ).toEqualTypeOf<readonly OperationResult[]>();
    // @ts-expect-error: a promise is no operation.
    client.txn().then(client.kv.get("k"));
  };
  expectTypeOf(program).toBeFunction();
});

test("a transaction can be built step by step, and passed on without its types", () => {
  const program = (client: QuorateClient): Promise<TxnResponse> => {
    let txn = client.txn();
    txn = txn.if(isNew).then(put("a", "1"));
    txn = txn.then(get("a")).else(del("a"));
    const passed: TxnBuilder = txn.then(get("b"));
    return passed.commit();
  };
  expectTypeOf(program).toBeFunction();
});
