/** Namespaces on quorate. */
import { expect, test } from "vitest";
import { QuorateClient } from "../../../src/client/client.js";
import { translations } from "../../../src/client/namespace/translations.js";
import { startServer } from "../../../src/embedded/testing.js";
import { keyFieldsOf } from "../../../src/extensions/proxy/key-fields.js";
import { fileDescriptors } from "../../../src/gen/descriptors.js";
import { messagesOf } from "../../../src/net/api/json/messages.js";
import { FakeConnection } from "../fake-connection.js";
import { testNamespaces } from "./namespace-suite.js";

testNamespaces(() => startServer({ bcryptCost: 4 }));

test("the client translates each request and response in which the proxy finds keys", () => {
  const paths = fileDescriptors
    .flatMap(({ methods }) => methods.map(({ path }) => path))
    .filter((path) => !path.startsWith("/quorate.peer."));
  expect(paths).toEqual(expect.arrayContaining(Object.keys(translations)));
  for (const path of paths) {
    const { input, output } = messagesOf(path);
    const { request, response } = translations[path] ?? {};
    const hasKeys = [input, output].map((type) => keyFieldsOf(type).size > 0);
    expect([request !== undefined, response !== undefined], path).toEqual(hasKeys);
  }
});

test("lists and streams of keys stay inside the namespace", async () => {
  await using server = await startServer();
  const client = server.client();
  for (const key of ["app/", "app/a", "app/b/1", "app/b/2", "app0"]) await client.kv.put(key, "");
  const prefix = Buffer.from("app/");
  const app = client.namespace(prefix);
  prefix.fill(0);
  const names = async (options: object) =>
    (await app.keys.list("", options)).entries.map(({ name }) => String(name));
  expect(await names({ delimiter: Buffer.from("/") })).toEqual(["a", "b/"]);
  expect(await names({ from: Buffer.from("b/2") })).toEqual(["b/2"]);
  const streamed = [];
  for await (const { kvs } of app.kv.rangeStream("b", { fromKey: true })) streamed.push(...kvs);
  expect(streamed.map(({ key }) => String(key))).toEqual(["b/1", "b/2"]);
});

test("the connection keeps nothing of a namespace that has no open stream", () => {
  const connection = new FakeConnection();
  const watch = new QuorateClient(connection).namespace("app/").watch("k");
  expect(connection.movers.size).toBe(1);
  watch.close();
  expect(connection.movers.size).toBe(0);
});
