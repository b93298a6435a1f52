/** If this fails, any user learns the name and the address of another one during an overload. */
import { expect, test, vi } from "vitest";
import { startCluster } from "../../../src/embedded/testing.js";
import { BusyNames } from "../../../src/extensions/load/busy-names.js";
import type { RunningServer } from "../../../src/server/embed.js";
import { postJson } from "../../support/clients/http-post.js";

test("only root sees who overloads a member, and nobody while the member does not know the users", async () => {
  await using cluster = await startCluster({ clock: "virtual" });
  const { endpoint, server } = cluster.leader as unknown as { endpoint: string; server: RunningServer };
  const ask = async (path: string, body: object, token?: string): Promise<unknown> =>
    (await postJson(`${endpoint}/v3/${path}`, body, { headers: token ? { Authorization: token } : {} })).body;
  const client = { address: "192.0.2.7:51234", user: "payroll" };
  const { health, gate } = server.member.parts;
  vi.spyOn(health, "overload", "get").mockReturnValue({ ...client, waitMs: 500, isRefusing: true });
  const seenWith = async (token?: string): Promise<unknown> =>
    ((await ask("maintenance/status", {}, token)) as { troubles: unknown }).troubles;
  const figures = { wait_ms: 500, is_refusing: true };
  const overload = { ...client, ...figures };
  const nameless = [{ overload: figures }];
  expect(await seenWith()).toEqual([{ overload }]);

  const admits = vi.spyOn(gate, "admits").mockImplementation((needed) => needed === "none");
  expect(await seenWith()).toEqual(nameless);
  admits.mockRestore();

  for (const name of ["root", "guest"]) await ask("auth/user/add", { name, password: "pw" });
  await ask("auth/user/grant", { user: "root", role: "root" });
  await ask("auth/enable", {});
  const login = async (name: string): Promise<string> =>
    ((await ask("auth/authenticate", { name, password: "pw" })) as { token: string }).token;
  expect(await seenWith(await login("root"))).toEqual([{ overload }]);
  expect(await seenWith(await login("guest"))).toEqual(nameless);
});

test("only root sees the busiest users", async () => {
  await using cluster = await startCluster({ members: 1, clock: "virtual", flags: { bcryptCost: 4 } });
  const { auth } = cluster.client();
  for (const name of ["root", "guest"]) await auth.userAdd(name, { password: "pw" });
  await auth.userGrantRole("root", "root");
  await auth.enable();
  using busiest = vi.spyOn(BusyNames.prototype, "busiest");
  busiest.mockReturnValue({
    prefixes: [],
    addresses: [],
    users: [{ name: Buffer.from("payroll"), requestsPerSecond: 5 }],
    calls: [],
  });
  const seenBy = async (user: string) =>
    (await cluster.client({ auth: { user, password: "pw" } }).load.member()).busyUsers;
  expect(await seenBy("root")).toHaveLength(1);
  expect(await seenBy("guest")).toEqual([]);
});
