import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import { startServer } from "../../src/embedded/testing.js";
import { freePorts } from "../support/network/ports.js";
import { makeTempDir } from "../support/temp-dir.js";
import { textAt } from "./text-at.js";

test("a server is emptied between two tests, and its clients go on", async () => {
  await using server = await startServer();
  const client = server.client();
  const { ID: lease } = await client.leases.grant(60);
  await client.kv.put("a", "1", { lease });
  await client.auth.userAdd("root", { noPassword: true });
  await client.auth.roleAdd("root");
  await server.reset();
  expect((await client.kv.get("a", { prefix: true })).kvs).toEqual([]);
  expect((await client.leases.list()).leases).toEqual([]);
  expect((await client.auth.userList()).users).toEqual([]);
  expect((await client.auth.roleList()).roles).toEqual([]);
  await expect(client.kv.get("a", { revision: 2 })).rejects.toThrow("required revision has been compacted");
  await client.kv.put("a", "2");
  // A test that writes nothing is no problem for the next reset.
  await server.reset();
  await server.reset();
});

test("the data lies in a directory of its own, which is removed; a given one is kept", async () => {
  await using directory = await makeTempDir("embedded");
  const dataDir = `${directory.path}/data`;
  await (await startServer({ dataDir })).stop();
  expect(existsSync(dataDir)).toBe(true);
  await using server = await startServer({ dataDir });
  const { members } = await server.client().cluster.memberList();
  expect(members.map(({ name, clientURLs }) => [name, clientURLs])).toEqual([["test", [server.endpoint]]]);
});

test("a server with a port of its own advertises it", async () => {
  const [port] = await freePorts(1);
  const url = `http://127.0.0.1:${port}`;
  await using server = await startServer({ listenClientUrls: url });
  expect(server.endpoint).toBe(url);
  expect((await server.client().cluster.memberList()).members[0]!.clientURLs).toEqual([url]);
});

test("fifty servers run at once", async () => {
  const servers = await Promise.all(Array.from({ length: 50 }, () => startServer()));
  await Promise.all(servers.map((server, at) => server.client().kv.put("own", `${at}`)));
  const values = await Promise.all(servers.map((server) => textAt(server.client(), "own")));
  expect(values).toEqual(servers.map((_server, at) => `${at}`));
  await Promise.all(servers.map((server) => server.stop()));
});

test("a wrong flag is refused by name", async () => {
  await expect(startServer({ electionTimeout: 10 })).rejects.toThrow("--election-timeout");
  await expect(startServer({ colour: "red" } as object)).rejects.toThrow(
    "flag provided but not defined: -colour",
  );
});
