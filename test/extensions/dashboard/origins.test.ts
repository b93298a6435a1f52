import { expect, test } from "vitest";
import { startServer } from "../../../src/embedded/testing.js";
import { enableRoot } from "../../support/clients/enable-auth.js";
import { postJson } from "../../support/clients/http-post.js";

test.each(["http://a.example", "http://c.example:8080,http://a.example:80"])(
  "a member with a dashboard and --cors %s accepts writes only from that site and its own page",
  async (cors) => {
    await using server = await startServer({ enableDashboard: true, cors: cors.split(",") });
    const put = async (origin: string): Promise<number> => {
      const request = { method: "POST", headers: { origin }, body: '{"key":"YQ=="}' };
      return (await fetch(`${server.endpoint}/v3/kv/put`, request)).status;
    };
    expect(await put("http://b.example")).toBe(403);
    expect((await server.client().kv.get("a")).kvs).toEqual([]);
    expect(await put("http://a.example")).toBe(200);
    expect(await put(server.endpoint)).toBe(200);
  },
);

test("a valid token admits no other site to a member with a dashboard", async () => {
  await using server = await startServer({ enableDashboard: true, bcryptCost: 4 });
  const { auth } = server.client();
  await enableRoot(auth, "pw");
  const { body } = await postJson(`${server.endpoint}/v3/auth/authenticate`, {
    name: "root",
    password: "pw",
  });
  const put = async (origin: string): Promise<number> => {
    const headers = { origin, authorization: (body as { token: string }).token };
    const request = { method: "POST", headers, body: '{"key":"YQ=="}' };
    return (await fetch(`${server.endpoint}/v3/kv/put`, request)).status;
  };
  expect([await put(server.endpoint), await put("http://b.example")]).toEqual([200, 403]);
});
