/** One member of the primary cannot serve, and two can. If this fails, the clients of a standby lose their writes, leases and logins. */
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { Later } from "../../../src/base/async/later.js";
import type { QuorateClient } from "../../../src/client/index.js";
import {
  startCluster,
  startServer,
  type TestCluster,
  type TestMember,
  type TestServer,
} from "../../../src/embedded/testing.js";
import { Forwarder } from "../../../src/net/api/routing/forwarder.js";
import { serverOf } from "../../net/api/routing/degrade.js";
import { enableRoot } from "../../support/clients/enable-auth.js";
import { postJson } from "../../support/clients/http-post.js";
import { caughtUp } from "./sites.js";

const root = { auth: { user: "root", password: "pw" } };
let primary: TestCluster;
let standby: TestServer;
let client: QuorateClient;
let token: string;

beforeAll(async () => {
  primary = await startCluster({ flags: { bcryptCost: 4 } });
  const { auth } = primary.client();
  await enableRoot(auth, "pw");
  const standbyOf = primary.members.map(({ endpoint }) => endpoint);
  standby = await startServer({ standbyOf, standbyForward: true, standbyUser: "root:pw" });
  client = standby.client(root);
  token = await logIn(primary.members[0]!);
});
afterEach(() => void vi.restoreAllMocks());
afterAll(() => Promise.all([standby.stop(), primary.stop()]));

/** The JSON API repeats nothing, so its caller sees each failure. */
async function post({ endpoint }: { endpoint: string }, path: string, body: object, authorization?: string) {
  const headers = authorization === undefined ? {} : { authorization };
  return (await postJson(`${endpoint}/v3/${path}`, body, { headers })).body as Record<string, never>;
}

async function logIn(at: { endpoint: string }): Promise<string> {
  return (await post(at, "auth/authenticate", { name: "root", password: "pw" })).token!;
}

/** Writes through the standby, and returns the member of the primary that has answered. */
async function put(): Promise<TestMember> {
  const answer = await post(standby, "kv/put", { key: "YQ==" }, token);
  expect(answer, JSON.stringify(answer)).toHaveProperty("header");
  const { member_id: id } = answer.header! as { member_id: string };
  return primary.members.find((member) => String(serverOf(member).member.memberId) === id)!;
}

/** The member to which the standby forwards, once that has news of the primary and knows the token. */
async function usedMember(): Promise<TestMember> {
  await caughtUp(primary.client(root), client);
  await expect.poll(put).toBeDefined();
  return put();
}

/** As while it waits for a snapshot. */
function join(member: TestMember): void {
  const { gate } = serverOf(member).member;
  vi.spyOn(gate, "admits").mockImplementation((needed) => needed === "none");
  vi.spyOn(gate, "pass").mockReturnValue(new Promise(() => {}));
}

function loseVote(member: TestMember): void {
  vi.spyOn(serverOf(member).member.cluster, "isLearner", "get").mockReturnValue(true);
}

const states = [
  ["is joining", join],
  ["is a learner", loseVote],
] as const;

test.each(states)("a write leaves a member that %s, and is applied once", async (_state, enter) => {
  const used = await usedMember();
  const versionNow = async () => (await primary.client(root).kv.get("a")).kvs[0]!.version;
  const before = await versionNow();
  enter(used);
  expect((await put()).name).not.toBe(used.name);
  vi.restoreAllMocks();
  expect(await versionNow()).toBe(before + 1n);
});

test.each(states)("a stream of keep-alives leaves a member that %s", async (_state, enter) => {
  const used = await usedMember();
  const { ID } = await post(standby, "lease/grant", { TTL: 600 }, token);
  enter(used);
  expect(await post(standby, "lease/keepalive", { ID }, token)).toMatchObject({ result: { TTL: "600" } });
});

test("a token is looked up at another member than a joining one", async () => {
  join(await usedMember());
  // The standby knows the tokens of real logins from the replicated log.
  const lookUps = vi.spyOn(Forwarder.prototype, "read");
  const isAnswered = async (): Promise<boolean> => {
    await post(standby, "kv/range", { key: "YQ==", serializable: true }, "abcdefghijklmnop.1");
    return lookUps.mock.settledResults.at(-1)?.type === "fulfilled";
  };
  await expect.poll(isAnswered).toBe(true);
});

test("a joining member refuses replication at once, so that the standby does not take the primary for silent", async () => {
  const [member] = primary.members;
  const { standby: calls } = member!.client(root);
  await calls.status();
  join(member!);
  const request = { history: "", index: 0n, term: 0n, endpoints: [] };
  await expect(calls.follow(request)[Symbol.asyncIterator]().next()).rejects.toThrow("serves no data");
});

test("a member that lets a call miss its deadline is left", async () => {
  const used = await usedMember();
  vi.spyOn(serverOf(used).member.requests, "propose").mockReturnValue(new Later());
  const write = () => client.kv.put("a", "", { timeoutMs: 2_000 });
  await expect(write()).rejects.toThrow(/deadline/i);
  await expect.poll(write).toHaveProperty("header");
});

test("so is one that does not answer a login, which the standby gives up before its deadline", async () => {
  const used = await usedMember();
  const stall = vi.spyOn(serverOf(used).member.requests, "propose").mockReturnValue(new Later());
  await logIn(standby);
  stall.mockRestore();
  expect((await put()).name).not.toBe(used.name);
});

test("a member without a leader keeps a write, because the others may have none either", async () => {
  const used = await usedMember();
  for (const member of primary.members)
    vi.spyOn(serverOf(member).member.cluster, "isWithoutLeader", "get").mockReturnValue(true);
  expect((await put()).name).toBe(used.name);
});

test("writes leave a member that is cut off", async () => {
  const used = await usedMember();
  const others = primary.members.filter((member) => member !== used);
  primary.partition([used], others);
  onTestFinished(() => primary.heal());
  await others[0]!.client(root).kv.get("a");
  await expect.poll(() => client.kv.put("a", "", { timeoutMs: 2_000 })).toHaveProperty("header");
  expect((await put()).name).not.toBe(used.name);
});
