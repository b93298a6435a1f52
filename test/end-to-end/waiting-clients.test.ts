/** If these fail, clients behind a load balancer stay for ever with a process that was removed from its cluster. */
import { once } from "node:events";
import { connect } from "node:http2";
import { expect, onTestFinished, test } from "vitest";
import { logged, planned } from "./self-managed.js";

async function waitingProcess() {
  const member = (await planned()).start(0);
  await logged(member, "m1 waits: no answer");
  return member;
}

test("a waiting process makes the gRPC clients that it refuses connect again", async () => {
  const session = connect((await waitingProcess()).url(""));
  onTestFinished(() => session.destroy());
  const codes: number[] = [];
  session.on("goaway", (code) => codes.push(code));
  const [probe] = await once(session.request({ ":path": "/livez" }).resume(), "response");
  expect(probe[":status"]).toBe(200);

  const put = { ":method": "POST", ":path": "/etcdserverpb.KV/Put", "content-type": "application/grpc" };
  const statuses = new Set<string>();
  const call = async () => {
    const [headers] = await once(session.request(put).end().resume(), "response");
    statuses.add(headers["grpc-status"]);
    return codes[0];
  };
  await expect.poll(call).toBe(0);
  expect([...statuses]).toEqual(["14"]);
});

test("it refuses JSON calls with a code that their clients repeat elsewhere, and keeps no connection", async () => {
  const member = await waitingProcess();
  for (const path of ["/v3/kv/range", "/v3beta/kv/range"]) {
    const response = await fetch(member.url(path), { method: "POST", body: "{}" });
    expect(response.status).toBe(503);
    expect(await response.json()).toEqual({ code: 14, message: expect.stringContaining("m1 waits") });
    expect(response.headers.get("connection")).toBe("close");
  }
});
