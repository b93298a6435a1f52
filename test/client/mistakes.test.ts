/** What a program without types gets wrong, and what an error says about its origin. */
import { expect, test } from "vitest";
import { compare, connect, get } from "../../src/client/index.js";
import { startServer } from "../../src/embedded/testing.js";
import { freePorts } from "../support/network/ports.js";

test("the spellings of npm's `etcd3` mean the same as ours", () => {
  expect(compare("k", "Mod" as "mod", "==" as "=", 1)).toEqual(compare("k", "mod", "=", 1));
  expect(compare("k", "Value" as "value", "=", "v")).toEqual(compare("k", "value", "=", "v"));
  const theirs = { sortBy: "Mod" as "mod", order: "Descend" as "descend" };
  expect(get("k", theirs)).toEqual(get("k", { sortBy: "mod", order: "descend" }));
});

test("an unknown word is named, with the choices", () => {
  expect(() => compare("k", "mod", ">=" as ">", 1)).toThrow('is one of "=", "!=", ">", "<", and not ">="');
  expect(() => compare("k", "modified" as "mod", "=", 1)).toThrow('and not "modified"');
  expect(() => get("k", { sortBy: "size" as "mod" })).toThrow('sortBy is one of "key", ');
  expect(() => get("k", { order: "desc" as "descend" })).toThrow('and not "desc"');
});

test("an error has the error of the socket, or the reason of the signal, as its cause", async () => {
  await using nowhere = connect({
    endpoints: [`127.0.0.1:${(await freePorts(1))[0]}`],
    timeouts: { dialMs: 200 },
  });
  const causeOf = (call: Promise<unknown>): Promise<unknown> => call.catch((error: Error) => error.cause);
  await expect.poll(() => causeOf(nowhere.kv.get("k"))).toMatchObject({ code: "ECONNREFUSED" });
  await using server = await startServer();
  const client = server.client();
  const signal = AbortSignal.abort("enough");
  const calls = [
    client.kv.get("k", { signal }),
    client.watch("k", { signal }).ready(),
    client.live("k", { signal }),
  ];
  expect(await Promise.all(calls.map(causeOf))).toEqual(["enough", "enough", "enough"]);
});

test.each(["bun", "deno"])("`quorate/testing` says under %s that it needs Node.js", async (runtime) => {
  Object.assign(process.versions, { [runtime]: "1.0.0" });
  const starting = startServer();
  Reflect.deleteProperty(process.versions, runtime);
  await expect(starting).rejects.toThrow("quorate/testing needs Node.js");
});
