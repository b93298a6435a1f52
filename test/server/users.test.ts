/** A running member with users, seen by clients with JSON. If these fail, a restart lets everybody in. */

import { type ClientUnaryCall, Metadata, type ServiceError } from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { AuthenticateRequest, PutRequest } from "../../src/gen/etcdserver.js";
import { GrpcJsClient } from "../http2/grpc-js-client.js";
import { postJson } from "../support/clients/http-post.js";
import { planCluster, type RunningMember, startMember } from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const passwords = { root: "the password of root", app: "the password of app" };
const base64 = (text: string): string => Buffer.from(text).toString("base64");

let member: RunningMember;

async function start(): Promise<void> {
  // No put waits for the disk, so that one shows what else holds it up.
  const extraArgs = ["--unsafe-no-fsync"];
  member = startMember(requireOurBinary(), plan.members[0]!, { members: plan.members, extraArgs });
  await member.healthy();
}

const post = (path: string, body: object, token?: string) =>
  postJson(member.url(`/v3/${path}`), body, token === undefined ? {} : { headers: { Authorization: token } });

async function logIn(name: keyof typeof passwords): Promise<string> {
  const { body } = await post("auth/authenticate", { name, password: passwords[name] });
  return (body as { readonly token: string }).token;
}

const plan = forAllTests(() => planCluster(1), Symbol.asyncDispose);
beforeAll(async () => {
  await start();
  await post("auth/user/add", { name: "root", password: passwords.root });
  await post("auth/user/add", { name: "app", password: passwords.app });
  await post("auth/user/grant", { user: "root", role: "root" });
  await post("auth/role/add", { name: "app" });
  const perm = { permType: "READWRITE", key: base64("a") };
  await post("auth/role/grant", { name: "app", perm });
  await post("auth/user/grant", { user: "app", role: "app" });
  expect(await post("auth/enable", {})).toMatchObject({ status: 200 });
});
afterAll(() => member.process.kill());

describe("a JSON client", () => {
  const put = (key: string, token?: string) => post("kv/put", { key: base64(key) }, token);

  test("sends its token in the header Authorization, and gets HTTP's statuses for refusals", async () => {
    const token = await logIn("app");
    expect(await put("a", token)).toMatchObject({ status: 200 });
    expect(await put("a", `Bearer ${token}`)).toMatchObject({ status: 200 });
    const refused = (code: number, message: string) => ({ code, message: `etcdserver: ${message}` });
    expect(await put("b", token)).toEqual({ status: 403, body: refused(7, "permission denied") });
    expect(await put("a")).toEqual({ status: 400, body: refused(3, "user name is empty") });
    const made = await put("a", "aaaaaaaaaaaaaaaa.999999999");
    expect(made).toEqual({ status: 401, body: refused(16, "invalid auth token") });
  });

  test("that opens a watch without permission gets one refusal, and the stream goes on", async () => {
    const token = await logIn("app");
    const create = (key: string) => ({ create_request: { key: base64(key) } });
    const watch = [create("b"), create("a")].map((request) => JSON.stringify(request)).join("");
    const { openPost, jsonLines } = await import("../support/clients/http-post.js");
    const closing = new AbortController();
    const headers = { Authorization: token };
    const response = await openPost(member.url("/v3/watch"), watch, { headers, signal: closing.signal });
    const answers = jsonLines(response);
    expect((await answers.next()).value).toMatchObject({
      result: {
        watch_id: "-1",
        created: true,
        canceled: true,
        cancel_reason: "rpc error: code = PermissionDenied desc = etcdserver: permission denied",
      },
    });
    const second = (await answers.next()).value as { readonly result: object };
    expect(second.result).toMatchObject({ created: true });
    expect(second.result).not.toHaveProperty("canceled");
    response.on("error", () => {});
    closing.abort();
  });
});

test("a restarted member asks for passwords, and for new tokens", async () => {
  const token = await logIn("app");
  await member.stop();
  await start();
  expect(await post("kv/range", { key: base64("a") })).toMatchObject({ status: 400 });
  // The log-ins since the last flush are applied again, so this token may have come back. Its user has not changed.
  expect([200, 401]).toContain((await post("kv/range", { key: base64("a") }, token)).status);
  expect(await post("kv/range", { key: base64("a") }, await logIn("app"))).toMatchObject({ status: 200 });
});

test("a thousand log-ins at once do not hold up a put", async () => {
  const client = new GrpcJsClient(member.plan.clientPort);
  const metadata = new Metadata();
  metadata.set("token", await logIn("root"));
  const request = PutRequest.encode(newMessage(PutRequest, { key: Buffer.from("a") })).finish();
  const others = new GrpcJsClient(member.plan.clientPort);
  const calls: ClientUnaryCall[] = [];
  let answered = 0;
  const outcomes = Array.from({ length: 1_000 }, (_, at) => {
    const body = AuthenticateRequest.encode({ name: `user ${at}`, password: `wrong ${at}` }).finish();
    return new Promise<string | undefined>((resolve) => {
      const path = "/etcdserverpb.Auth/Authenticate";
      const done = (error: ServiceError | null): void => {
        answered++;
        resolve(error?.details);
      };
      calls.push(others.client.makeUnaryRequest(path, Buffer.from, Buffer.from, body, done));
    });
  });
  const puts = 100;
  for (let count = 0; count < puts; count++)
    await client.unary("/etcdserverpb.KV/Put", request, {}, metadata);
  // On the thread of the requests, each put would wait for at least one hash.
  expect(answered).toBeLessThan(puts / 2);
  for (const call of calls) call.cancel();
  const kinds = new Set(await Promise.all(outcomes));
  others.close();
  client.close();
  // Some were still at work when the puts had been measured.
  expect(kinds).toContain("Cancelled on client");
  kinds.delete("Cancelled on client");
  kinds.delete("etcdserver: authentication failed, invalid user ID or password");
  expect([...kinds]).toEqual([]);
  // No work is left for the clients that have given up.
  await logIn("app");
});
