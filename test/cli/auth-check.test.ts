/** `auth check` on quorate and on a real etcd. If this fails, an operator trusts a permission that the server does not give. */
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { rangeOf } from "../../src/base/collections/key-interval.js";
import { grantsFor } from "../../src/cli/commands/access/auth.js";
import { grantsOfRoles } from "../../src/core/auth/grants.js";
import { etcdVersion, type RealEtcd, startEtcd } from "../client/real-etcd.js";
import { run } from "../support/fakes/fake-host.js";
import { startQuorate } from "./one-quorate.js";

const keyText = fc.constantFrom("a", "a\0", "ab", "b", "b\xff", "c", "d", "\xff");
const range = fc
  .record({ key: keyText, end: fc.oneof(fc.constantFrom("", "\0"), keyText) })
  .filter(({ key, end }) => end === "" || end === "\0" || end > key)
  .map(({ key, end }) => ({ key: Buffer.from(key, "latin1"), rangeEnd: Buffer.from(end, "latin1") }));
const grant = fc.record({ permType: fc.integer({ min: 0, max: 2 }), range }).map(({ permType, range }) => ({
  role: "r",
  permission: { permType, ...range },
}));

test("the answer is that of the server, and the permissions shown are enough for it", async () => {
  await fc.assert(
    fc.property(fc.array(grant, { maxLength: 6 }), range, fc.boolean(), (all, asked, isRead) => {
      const mayBy = (grants: typeof all): boolean => {
        const role = { name: "r", permissions: grants.map(({ permission }) => permission) };
        const { mayRead, mayWrite } = grantsOfRoles([role]);
        return (isRead ? mayRead : mayWrite)(rangeOf(asked));
      };
      const used = grantsFor(all, isRead ? "read" : "write", rangeOf(asked));
      expect(used.length > 0).toBe(mayBy(all));
      if (used.length > 0) expect(mayBy(used as typeof all)).toBe(true);
    }),
  );
});

const servers = [
  ["etcd", etcdVersion !== undefined, startEtcd],
  ["quorate", true, startQuorate],
] as const;

describe.each(servers)("on %s", (_, isThere, start) => {
  let server: RealEtcd;
  beforeAll(async () => {
    if (isThere) server = await start();
  });
  afterAll(() => server?.stop());

  const ask = async (line: string) => {
    const { exitCode, out, error } = await run([`--endpoints=${server.endpoint}`, ...line.split(" ")]);
    return { exitCode, out: out.toString(), error };
  };

  test.skipIf(!isThere)("a user, its roles and keys", async () => {
    for (const line of [
      "user add root:secret",
      "user add app:pw",
      "role add one",
      "role add two",
      "role grant-permission one readwrite app/ --prefix",
      "role grant-permission two read app0 b",
      "user grant-role app one",
      "user grant-role app two",
    ])
      expect(await ask(line)).toMatchObject({ exitCode: 0 });
    expect(await ask("auth check app read app/x")).toEqual({
      exitCode: 0,
      out: "User app may read:\n\tapp/x\nBy role one, readwrite:\n\t[app/, app0) (prefix app/)\n",
      error: "Authentication is off: until it is enabled, everybody may do everything\n",
    });
    expect(await ask("auth enable")).toMatchObject({ exitCode: 0 });
    expect(await ask("auth check app write app/x z --user app:pw")).toEqual({
      exitCode: 1,
      out: "User app may not write:\n\t[app/x, z)\n",
      error: "",
    });
    const both = await ask("auth check app read app/x b --user app:pw -w json");
    expect(JSON.parse(both.out)).toEqual({
      user: "app",
      access: "read",
      key: "YXBwL3g=",
      range_end: "Yg==",
      allowed: true,
      by: [
        { role: "one", perm: { permType: 2, key: "YXBwLw==", range_end: "YXBwMA==" } },
        { role: "two", perm: { key: "YXBwMA==", range_end: "Yg==" } },
      ],
    });
    expect(await ask("auth check root write any --user root:secret")).toMatchObject({ exitCode: 0 });
    expect(await ask("auth check root write any --user app:pw")).toMatchObject({ exitCode: 1, out: "" });
    expect(await ask("auth check app delete k --user app:pw")).toMatchObject({ exitCode: 128, out: "" });
  });
});
