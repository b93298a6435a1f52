/** If these fail, a disk that hangs silences the whole member, and its supervisor kills it instead of waiting. */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { FailpointName } from "../../../src/base/etcd/failpoint.js";
import { httpGet } from "../../support/clients/http-get.js";
import { postJson } from "../../support/clients/http-post.js";
import { TestProcess } from "../../support/processes/child-process.js";
import { memberArgs, planCluster, RunningMember } from "../../support/processes/cluster.js";
import { RemoteFailpoints } from "../../support/processes/remote-failpoints.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { forAllTests } from "../../support/vitest/fixtures.js";

let member: RunningMember;

const plan = forAllTests(() => planCluster(1), Symbol.asyncDispose);
const failpoints = forAllTests(() => RemoteFailpoints.choosePort());
beforeAll(async () => {
  const [only] = plan.members;
  const binary = requireOurBinary();
  const options = { env: failpoints.env };
  member = new RunningMember(
    only!,
    new TestProcess(binary.path, memberArgs(binary, only!, plan.members), options),
  );
  await member.healthy();
});
afterAll(() => member.process.kill());

const put = (key: string) => postJson(member.url("/v3/kv/put"), { key: Buffer.from(key).toString("base64") });
const statusOf = async (path: string): Promise<number> => (await httpGet(member.url(path))).status;

/** The next time, the member hangs at `name`. Resolves when it does. */
async function hangAt(name: FailpointName, work: () => Promise<unknown>): Promise<void> {
  await failpoints.sleepOnce(name, "1h");
  let ended = false;
  work().then(
    () => {
      ended = true;
    },
    // The member was killed.
    () => {},
  );
  await failpoints.reached(name);
  expect(ended).toBe(false);
}

test("a defragmentation that hangs holds up no other request", async () => {
  await hangAt("defragBeforeCopy", () => postJson(member.url("/v3/maintenance/defragment"), {}));
  expect(await put("a")).toMatchObject({ status: 200 });
  expect(await statusOf("/readyz")).toBe(200);
});

test("while a write hangs at the disk, the member says that it is alive, and answers serializable reads", async () => {
  await hangAt("walBeforeSync", () => put("b"));
  for (const path of ["/livez", "/health?serializable=true", "/metrics"])
    expect(await statusOf(path)).toBe(200);
  const read = { key: Buffer.from("a").toString("base64"), serializable: true };
  expect(await postJson(member.url("/v3/kv/range"), read)).toMatchObject({ body: { count: "1" } });
});
