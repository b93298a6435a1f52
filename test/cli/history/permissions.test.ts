/** If these fail, history or undo shows or changes keys beyond the caller's permissions, or claims more than it has done. */
import { describe, expect, test } from "vitest";
import { connect, put } from "../../../src/client/index.js";
import { enableRoot } from "../../support/clients/enable-auth.js";
import { run } from "../../support/fakes/fake-host.js";
import { patienceMs } from "../../support/patience.js";
import { servers } from "../exchange/site.js";
import { jsonLines } from "./printed.js";

describe.each(servers)("at a member of %s", (_name, start) => {
  test("a restricted user sees and reverts only its own ranges, and is told so", async () => {
    await using cleanup = new AsyncDisposableStack();
    const { endpoint } = cleanup.adopt(await start(["--bcrypt-cost=4"]), (server) => server.stop());
    const options = { endpoints: [endpoint], timeouts: { callMs: patienceMs, authMs: patienceMs } };
    const root = cleanup.use(connect({ ...options, auth: { user: "root", password: "r" } }));
    const { auth, kv } = cleanup.use(connect(options));
    const keys = ["app/a", "drop/a", "one", "secret", "shared/a"];
    await kv
      .txn()
      .then(...keys.map((key) => put(key, `value of ${key}`)))
      .commit();
    await kv.put("secret", "newer");
    const revision = String((await kv.delete("", { prefix: true })).header!.revision);
    await auth.userAdd("ann", { password: "a" });
    await auth.roleAdd("app");
    await auth.roleGrantPermission("app", "readwrite", "app/", { prefix: true });
    await auth.roleGrantPermission("app", "readwrite", "one");
    await auth.roleGrantPermission("app", "write", "drop/", { prefix: true });
    await auth.roleGrantPermission("app", "read", "shared/", { prefix: true });
    await auth.userGrantRole("ann", "app");
    await enableRoot(auth, "r");
    const flags = [`--endpoints=${endpoint}`, "--user=ann:a", "--command-timeout=60s", "--dial-timeout=60s"];
    const asAnn = async (...words: readonly string[]) => {
      const outcome = await run([...words, ...flags], { program: "quorate" });
      return { ...outcome, out: String(outcome.out) };
    };
    const stored = async () => (await root.kv.get("", { prefix: true })).kvs.map(({ key }) => String(key));

    const listed = await asAnn("history", "-w", "json");
    expect(jsonLines(listed)).toMatchObject([{ deleted: 3 }, { created: 3 }]);
    expect(listed.error).toContain("only the keys that this user may read");
    expect((await asAnn("history", revision)).out.match(/(?<=^deleted ).*/gm)).toEqual([
      "app/a",
      "one",
      "shared/a",
    ]);
    expect((await asAnn("history", "secret")).error).toContain("permission denied");
    expect((await asAnn("undo", "3")).error).toContain("changed none of the keys that this user may read");

    expect(await asAnn("undo", revision)).toMatchObject({
      exitCode: 1,
      error: expect.stringContaining("with --prefix"),
    });
    expect(await stored()).toEqual([]);
    const { out } = await asAnn("undo", revision, "--prefix", "app/");
    expect(out).toMatch(/^To undo this: quorate --endpoints=\S+ --user=ann undo \d+$/m);
    await root.kv.put("shared/a", "value of shared/a");
    expect((await asAnn("undo", revision)).out).toContain("The revision may have changed others too");
    expect(await stored()).toEqual(["app/a", "one", "shared/a"]);
  });
});
