/**
 * Every open call, after every kind of change. If this fails, somebody whose right was taken away still gets data, or an innocent client
 * loses its watch, its lease or its position in a queue.
 */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { startServer } from "../../src/embedded/testing.js";
import { fileDescriptors, type MethodPath } from "../../src/gen/descriptors.js";
import { WatchResponse } from "../../src/gen/etcdserver.js";
import { StandbyFollowResponse } from "../../src/gen/quorate.js";
import type { GrpcChannel } from "../../src/http2/client/client.js";
import { postJson } from "../support/clients/http-post.js";
import { openChannel } from "../support/clients/open-channel.js";
import { forAllTests } from "../support/vitest/fixtures.js";
import { encodedRequest, password, peerCalls, sampleOf } from "./calls.js";

const [denied, oldToken, nameless] = ["permission denied", "invalid auth token", "user name is empty"];
const logInAgain = "log in, and open the stream again";
const delivers = "delivers";

let channel: GrpcChannel;
let count = 0;

const server = forAllTests(() => startServer({ bcryptCost: 4 }), "stop");
const root = forAllTests(() => server.client({ auth: { user: "root", password } }));
beforeAll(async () => {
  await root.auth.userAdd("root", { password });
  await root.auth.userGrantRole("root", "root");
  // More than a stream sends to a client that does not read.
  for (let at = 0; at < 12; at++) await root.kv.put(`large/${at}`, new Uint8Array(1 << 20));
  await root.auth.enable();
  channel = await openChannel(new URL(server.endpoint).host);
});
afterAll(() => {
  channel?.close();
});

/** It has a role of its own name for the keys that begin with that name, and with "large/". */
interface User {
  readonly name: string;
  readonly token: string | undefined;
}

/** Resolves when the call is open. The result makes it deliver, and resolves with `delivers` or with the error. */
type Open = (user: User) => Promise<() => Promise<string>>;

const base64 = (text: string): string => Buffer.from(text).toString("base64");

/** `isNews`: true for the response that the test waits for after the change. The end of a call without an error counts too. */
function call(
  path: MethodPath,
  request: Parameters<typeof encodedRequest>[1],
  { token }: User,
  isNews: (bytes: Uint8Array) => boolean = () => false,
) {
  const { promise: begun, resolve: begin } = Promise.withResolvers<void>();
  const { promise: outcome, resolve: end } = Promise.withResolvers<string>();
  const stream = channel.openStream(path, token === undefined ? {} : { token }, {
    onMessage: (bytes) => (isNews(bytes) ? end(delivers) : begin()),
    onDrain: () => {},
    onEnd: ({ code, message }) => end(code === 0 ? delivers : message),
  });
  onTestFinished(() => stream.cancel());
  const send = () => void stream.write(encodedRequest(path, request));
  send();
  return { stream, send, outcome, begun: Promise.race([begun, outcome]) };
}

const hasSecret = (bytes: Uint8Array): boolean => Buffer.from(bytes).includes("secret");

function download(path: MethodPath, request = {}): Open {
  return async (user) => {
    const { stream, begun, outcome } = call(path, request, user);
    stream.end();
    expect(await begun).toBeUndefined();
    stream.pause();
    return () => {
      stream.resume();
      return outcome;
    };
  };
}

function queue(path: MethodPath): Open {
  return async (user) => {
    const [first, second] = [await root.leases.grant(600), await root.leases.grant(600)];
    const { key } = await root.lockService.lock(user.name, first.ID);
    const { stream, outcome } = call(path, { name: base64(user.name), lease: `${second.ID}` }, user);
    stream.end();
    const keys = async () => (await root.kv.get(`${user.name}/`, { prefix: true })).count;
    await expect.poll(keys).toBe(2n);
    return async () => {
      await root.lockService.unlock(key);
      // Otherwise its key would block the queue.
      if ((await outcome) !== delivers) await expect.poll(keys).toBe(0n);
      return outcome;
    };
  };
}

const calls = {
  "/etcdserverpb.Watch/Watch": async (user) => {
    const request = { create_request: { key: base64(user.name) } };
    const isEvent = (bytes: Uint8Array) => WatchResponse.decode(bytes).events.length > 0;
    const { begun, outcome } = call("/etcdserverpb.Watch/Watch", request, user, isEvent);
    expect(await begun).toBeUndefined();
    return () => root.kv.put(user.name, "secret").then(() => outcome);
  },
  "/etcdserverpb.Lease/LeaseKeepAlive": async (user) => {
    const { ID } = await root.leases.grant(600);
    await root.kv.put(user.name, "", { lease: ID });
    let answers = 0;
    const kept = call("/etcdserverpb.Lease/LeaseKeepAlive", { ID: `${ID}` }, user, () => ++answers > 1);
    expect(await kept.begun).toBeUndefined();
    return () => {
      kept.send();
      return kept.outcome;
    };
  },
  "/v3electionpb.Election/Observe": async (user) => {
    const { leader } = await root.electionService.campaign(user.name, (await root.leases.grant(600)).ID, "");
    const observed = call("/v3electionpb.Election/Observe", { name: base64(user.name) }, user, hasSecret);
    observed.stream.end();
    expect(await observed.begun).toBeUndefined();
    return () => root.electionService.proclaim(leader!, "secret").then(() => observed.outcome);
  },
  "/v3electionpb.Election/Campaign": queue("/v3electionpb.Election/Campaign"),
  "/v3lockpb.Lock/Lock": queue("/v3lockpb.Lock/Lock"),
  "/etcdserverpb.KV/RangeStream": download("/etcdserverpb.KV/RangeStream", {
    key: base64("large/"),
    range_end: base64("large0"),
  }),
  "/etcdserverpb.Maintenance/Snapshot": download("/etcdserverpb.Maintenance/Snapshot"),
  "/quorate.v1.Standby/StandbyTake": download("/quorate.v1.Standby/StandbyTake"),
  "/quorate.v1.Standby/StandbyFollow": async (user) => {
    const { histories, index, term } = await headOfStore();
    const request = { history: histories.at(-1)!.id, index: `${index}`, term: `${term}`, is_practice: true };
    const isNews = (bytes: Uint8Array) =>
      StandbyFollowResponse.decode(bytes).entries.some(({ data }) => hasSecret(data));
    const { stream, begun, outcome } = call("/quorate.v1.Standby/StandbyFollow", request, user, isNews);
    stream.end();
    expect(await begun).toBeUndefined();
    return () => root.kv.put(user.name, "secret").then(() => outcome);
  },
} satisfies Partial<Record<MethodPath, Open>>;

async function headOfStore() {
  const request = { history: "", revision: 0n, endpoints: [], isPractice: true };
  for await (const { head } of root.standby.take(request)) return head!;
  return expect.unreachable();
}

async function newUser(isAdmin: boolean): Promise<User> {
  const name = `user-${++count}-`;
  await root.auth.userAdd(name, { password });
  await root.auth.roleAdd(name);
  for (const key of [name, "large/"])
    await root.auth.roleGrantPermission(name, "readwrite", key, { prefix: true });
  await root.auth.userGrantRole(name, isAdmin ? "root" : name);
  const { body } = await postJson(`${server.endpoint}/v3/auth/authenticate`, { name, password });
  return { name, token: (body as { readonly token: string }).token };
}

async function forKeys(name: string, change: (key: string) => Promise<unknown>): Promise<void> {
  for (const key of [name, "large/"]) await change(key);
}

test("each stream that has a caller is among the calls", () => {
  const streams = fileDescriptors
    .flatMap(({ methods }) => methods)
    .filter(
      ({ kind, path }) => kind !== "unary" && !(path in peerCalls) && sampleOf(path).needs !== "nothing",
    );
  expect(Object.keys(calls)).toEqual(expect.arrayContaining(streams.map(({ path }) => path)));
});

describe.each(Object.entries(calls))("%s", (path, open) => {
  const isAdmin = sampleOf(path as MethodPath).needs === "admin";
  const isReopened = /Watch|KeepAlive/.test(path);

  const changes: readonly (readonly [string, string, (name: string) => Promise<unknown>])[] = [
    ["user delete", denied, (name) => root.auth.userDelete(name)],
    ["user passwd", isReopened ? logInAgain : oldToken, (name) => root.auth.userChangePassword(name, "new")],
    ["user revoke-role", denied, (name) => root.auth.userRevokeRole(name, isAdmin ? "root" : name)],
    ["role delete", denied, (name) => root.auth.roleDelete(name)],
    [
      "role revoke-permission",
      denied,
      (name) => forKeys(name, (key) => root.auth.roleRevokePermission(name, key, { prefix: true })),
    ],
    [
      "a grant that replaces the permission",
      denied,
      (name) => {
        const type = path.endsWith("KeepAlive") ? "read" : "write";
        return forKeys(name, (key) => root.auth.roleGrantPermission(name, type, key, { prefix: true }));
      },
    ],
  ];

  test.each(changes.slice(0, isAdmin ? 3 : undefined))("ends after %s: %s", async (_, error, change) => {
    const user = await newUser(isAdmin);
    const outcome = await open(user);
    await change(user.name);
    expect(await outcome()).toContain(error);
  });

  test("of a client without a login ends after auth enable", async () => {
    await root.auth.disable();
    const outcome = await open({ name: `nobody-${++count}`, token: undefined }).finally(() =>
      root.auth.enable(),
    );
    expect(await outcome()).toContain(isReopened ? logInAgain : nameless);
  });

  test("continues after changes that take nothing from it", async () => {
    const [user, other] = [await newUser(isAdmin), await newUser(false)];
    const outcome = await open(user);
    const { auth } = root;
    await auth.userChangePassword(user.name, password);
    await auth.roleGrantPermission(user.name, "read", "more");
    await auth.roleRevokePermission(user.name, "more");
    await auth.userGrantRole(user.name, other.name);
    await auth.userChangePassword(other.name, "new");
    await auth.roleDelete(other.name);
    await auth.userDelete(other.name);
    await auth.disable();
    await auth.enable();
    expect(await outcome()).toBe(delivers);
  });
});
