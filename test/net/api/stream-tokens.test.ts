/** Simple tokens of open streams. If this fails, a client that has only watched for a while cannot watch anything else, or loses its watch. */
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { startCluster, type TestCluster, type TestMember } from "../../../src/embedded/testing.js";
import { enableRoot } from "../../support/clients/enable-auth.js";
import { postJson } from "../../support/clients/http-post.js";
import { RawClient, type WatchSession } from "../../support/clients/watch-session.js";
import { forAllTests } from "../../support/vitest/fixtures.js";

const ttlSeconds = 3;
const [valid, invalid] = ["valid", "etcdserver: invalid auth token"];
const root = { auth: { user: "root", password: "pw" } };

let first: TestMember;

async function startWithRoot(authTokenTtl: number): Promise<TestCluster> {
  const started = await startCluster({ clock: "virtual", flags: { authTokenTtl, bcryptCost: 4 } });
  const { auth } = started.client();
  await enableRoot(auth, "pw");
  return started;
}

const cluster = forAllTests(() => startWithRoot(ttlSeconds), "stop");
beforeAll(() => {
  first = cluster.members[0]!;
});

async function logIn(name = "root", { endpoint } = first): Promise<string> {
  const { body } = await postJson(`${endpoint}/v3/auth/authenticate`, { name, password: "pw" });
  return (body as { readonly token: string }).token;
}

async function addWatch(stream: WatchSession): Promise<string> {
  stream.create("a");
  return (await stream.take()).cancelReason.replace(/^.*desc = /, "") || valid;
}

async function openStream(token: string, { endpoint } = first): Promise<WatchSession> {
  const client = new RawClient(new URL(endpoint).host);
  const stream = client.watch({ token });
  onTestFinished(() => {
    stream.close();
    client.close();
  });
  expect(await addWatch(stream)).toBe(valid);
  return stream;
}

function verdicts(token: string): Promise<readonly string[]> {
  const ask = async ({ endpoint }: TestMember): Promise<string> => {
    const body = { key: "YQ==", serializable: true };
    const answer = await postJson(`${endpoint}/v3/kv/range`, body, { headers: { authorization: token } });
    return (answer.body as { readonly message?: string }).message ?? valid;
  };
  return Promise.all(cluster.members.map(ask));
}

const outlastToken = () => cluster.advance({ seconds: ttlSeconds + 1 });

test("an open stream keeps its token alive at every member, and no other token", async () => {
  const [token, unused] = [await logIn(), await logIn()];
  const stream = await openStream(token);
  await outlastToken();
  expect(await addWatch(stream)).toBe(valid);
  expect(await verdicts(token)).toEqual([valid, valid, valid]);
  expect(await verdicts(unused)).toEqual([invalid, invalid, invalid]);

  stream.close();
  const later = () => outlastToken().then(() => verdicts(token));
  await expect.poll(later).toEqual([invalid, invalid, invalid]);
});

test.each(["has a new password", "was deleted"])(
  "the token of an open stream ends when its user %s",
  async (name) => {
    const { auth } = cluster.client(root);
    await auth.userAdd(name, { password: "pw" });
    await auth.userGrantRole(name, "root");
    const token = await logIn(name);
    const stream = await openStream(token);
    const admin = first.client(root).auth;
    await (name === "was deleted" ? admin.userDelete(name) : admin.userChangePassword(name, "new"));
    await cluster.advance({ seconds: ttlSeconds / 2 });
    expect((await stream.ended).details).toMatch(name === "was deleted" ? /permission denied/ : /log in/);
    expect(await verdicts(token)).toEqual([invalid, invalid, invalid]);
  },
);

test("a stream can be opened with its token after a rolling restart", async () => {
  await using restarted = await startWithRoot(3_600);
  const token = await logIn("root", restarted.members[0]);
  for (const member of restarted.members) {
    await member.stop();
    await member.start();
    await openStream(token, member);
  }
});
