/**
 * Passwords, tokens and hashes as they pass through a member, by gRPC and by JSON, right and wrong ones. If this fails, who can
 * read a log, the metrics or an error text can log in.
 */

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Metadata } from "@grpc/grpc-js";
import { describe, expect, test } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import {
  AuthenticateRequest,
  AuthenticateResponse,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  PutRequest,
} from "../../src/gen/etcdserver.js";
import { GrpcJsClient } from "../http2/grpc-js-client.js";
import { postJson } from "../support/clients/http-post.js";
import { planCluster, type RunningMember, startMember } from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";

const base64 = (text: string): string => Buffer.from(text).toString("base64");

/** Uses a member as careful and as careless clients do, and remembers what must stay secret and what it says to them. */
class Clients {
  readonly secrets = new Set<string>();
  readonly tokens = new Set<string>();
  readonly errors: string[] = [];
  private readonly grpc: GrpcJsClient;

  constructor(private readonly member: RunningMember) {
    this.grpc = new GrpcJsClient(member.plan.clientPort);
  }

  /** A password, a token or a value that nobody may find anywhere. */
  secret(text: string): string {
    this.secrets.add(text);
    return text;
  }

  private token(text: string): string {
    this.tokens.add(text);
    return this.secret(text);
  }

  async call(name: string, request: Uint8Array, token?: string): Promise<Buffer> {
    const metadata = new Metadata();
    if (token !== undefined) metadata.set("token", token);
    try {
      return await this.grpc.unary(`/etcdserverpb.${name}`, request, {}, metadata);
    } catch (error) {
      this.errors.push(`${(error as Error).message} ${JSON.stringify(error)}`);
      return Buffer.alloc(0);
    }
  }

  async post(path: string, body: object | string, token?: string): Promise<{ readonly token?: string }> {
    const headers = token === undefined ? {} : { Authorization: token };
    const answer = await postJson(this.member.url(`/v3/${path}`), body, { headers });
    if (answer.status !== 200) this.errors.push(JSON.stringify(answer.body));
    return answer.body as { readonly token?: string };
  }

  async logIn(name: string, password: string): Promise<readonly string[]> {
    const request = AuthenticateRequest.encode({ name, password }).finish();
    const byGrpc = AuthenticateResponse.decode(await this.call("Auth/Authenticate", request)).token;
    const byJson = (await this.post("auth/authenticate", { name, password })).token ?? "";
    return [byGrpc, byJson].filter((token) => token !== "").map((token) => this.token(token));
  }

  /** Of root, with authentication turned on. */
  async enable(): Promise<string> {
    const password = this.secret("first password of root");
    await this.post("auth/user/add", { name: "root", password });
    await this.post("auth/user/grant", { user: "root", role: "root" });
    await this.post("auth/enable", {});
    const [token] = await this.logIn("root", password);
    return token!;
  }

  async changeUsers(token: string): Promise<void> {
    const add = (fields: object): Uint8Array =>
      AuthUserAddRequest.encode(newMessage(AuthUserAddRequest, fields)).finish();
    const change = (fields: object): Uint8Array =>
      AuthUserChangePasswordRequest.encode(newMessage(AuthUserChangePasswordRequest, fields)).finish();
    await this.call("Auth/UserAdd", add({ name: "ann", password: this.secret("added by gRPC") }), token);
    const changed = this.secret("changed by gRPC");
    await this.call("Auth/UserChangePassword", change({ name: "ann", password: changed }), token);
    await this.post("auth/user/add", { name: "bob", password: this.secret("added by JSON") }, token);
    await this.post("auth/user/changepw", { name: "bob", password: this.secret("changed by JSON") }, token);
    for (const name of ["ann", "bob"])
      await this.logIn(name, `changed by ${name === "ann" ? "gRPC" : "JSON"}`);
    // These fail: the user is there, the password is too long, the caller may not, there is no such user.
    await this.call("Auth/UserAdd", add({ name: "ann", password: this.secret("of a second ann") }), token);
    await this.post("auth/user/add", { name: "eve", password: this.secret("too long ".repeat(9)) }, token);
    await this.post("auth/user/add", { name: "eve", password: this.secret("without a token") });
    await this.post("auth/user/changepw", { name: "eve", password: this.secret("of nobody") }, token);
  }

  async makeMistakes(token: string): Promise<void> {
    for (const name of ["root", "nobody"])
      expect(await this.logIn(name, this.secret("wrong password"))).toEqual([]);
    const put = PutRequest.encode(newMessage(PutRequest, { key: Buffer.from("a") })).finish();
    for (const wrong of [`${token}x`, "abcdefghijklmnop.99", "Bearer eyJhbGciOiJub25lIn0.e30."]) {
      await this.call("KV/Put", put, this.secret(wrong));
      await this.post("kv/put", { key: base64("a") }, wrong);
    }
    const unquoted = this.secret("987654321987");
    await this.post("auth/authenticate", `{"name":"root","password":${unquoted}}`);
    const singleQuotes = this.secret("P4ss");
    await this.post("auth/user/add", `{"name":"eve","password":'${singleQuotes}'}`, token);
    const cut = this.secret("password without an end");
    await this.post("auth/authenticate", `{"name":"root","password":"${cut}`);
    await this.post("auth/authenticate", { name: "root", passwort: this.secret("in a misspelled field") });
    await this.post("kv/put", { key: base64("a"), value: base64(this.secret("value of a key")) }, token);
  }

  close(): void {
    this.grpc.close();
  }
}

describe.each(["simple", "jwt"])("with tokens of the kind %s", (kind) => {
  // Known bug (access): Passwords in debug output (CVE-2021-28235), and tokens in logs.
  test("no log, metric, error text or audit log has a password, a token or a hash", async () => {
    await using plan = await planCluster(1);
    const inFolder = (name: string): string => join(plan.directory.path, name);
    writeFileSync(inFolder("key"), "a key that signs tokens, of 32 bytes");
    const kinds = { simple: "simple", jwt: `jwt,sign-method=HS256,priv-key=${inFolder("key")}` };
    const extraArgs = ["--log-level", "debug", "--metrics", "extensive", "--bcrypt-cost", "4"];
    extraArgs.push("--auth-token", kinds[kind as keyof typeof kinds]);
    extraArgs.push("--audit-log", inFolder("audit.log"), "--audit-log-calls", "all");
    await using member = startMember(requireOurBinary(), plan.members[0]!, {
      members: plan.members,
      extraArgs,
    });
    await member.healthy();
    const clients = new Clients(member);
    const token = await clients.enable();
    await clients.changeUsers(token);
    await clients.makeMistakes(token);
    clients.close();
    const pages = await Promise.all(["/metrics", "/debug/vars"].map((path) => member.get(path)));
    await member.stop();

    const walFolder = join(plan.members[0]!.dataDir, "member/wal");
    const places = {
      log: member.process.stderr.text,
      audit: readFileSync(inFolder("audit.log"), "utf8"),
      metrics: pages.map(({ body }) => body).join("\n"),
      errors: clients.errors.join("\n"),
    };
    const wal = readdirSync(walFolder)
      .map((name) => readFileSync(join(walFolder, name), "latin1"))
      .join("");
    // Each place has what it should have, so an empty one proves nothing.
    expect(places.log).toContain('"level":"debug"');
    expect(places.audit).toContain("UserChangePassword");
    expect(places.metrics).toContain('grpc_method="Authenticate"');
    expect(places.errors).toContain("authentication failed");
    expect(clients.tokens.size).toBeGreaterThan(2);
    const found = Object.entries(places).flatMap(([place, text]) => {
      const secrets = [...clients.secrets].filter(
        (secret) => text.includes(secret) || text.includes(base64(secret)),
      );
      // A hash begins with $2a$, $2b$ or $2y$; in base64 with JDJh, JDJi or JDJ5.
      const hashes = text.match(/\$2[aby]\$.*|JDJ[hi5].*/g) ?? [];
      return [...secrets, ...hashes].map((secret) => `${place}: ${secret}`);
    });
    expect(found).toEqual([]);
    const logged = [...clients.secrets].filter(
      (secret) => /password|ed by/.test(secret) && wal.includes(secret),
    );
    expect(logged).toEqual([]);
  });
});
