/** A restore beside a second site. If this fails, old data stop or replace newer ones, or the printed way out does not work. */
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { ServerFlags, TestServer } from "../../../src/embedded/testing.js";
import { run } from "../../support/fakes/fake-host.js";
import { advised, type } from "../../support/manual/advice.js";
import { longTest } from "../../support/vitest/long-test.js";
import { cases } from "../../support/vitest/runs.js";
import { caughtUp, lastingSite, outcomeOfPut, replicated, roleOf, server, typed } from "./sites.js";

/** A primary and its standby with the key "new", and a snapshot without it. */
async function sitesWithSnapshot() {
  const [atA, atB] = [await lastingSite(), await lastingSite()];
  const a = await server(atA);
  const b = await server({ ...atB, standbyOf: [a.endpoint] });
  await a.client().kv.put("old", "");
  await replicated(a.client(), b.endpoint);
  const file = join(atA.dataDir!, "backup.db");
  await typed(a, "snapshot", "save", file);
  await a.client().kv.put("new", "");
  await replicated(a.client(), b.endpoint);
  const restore = async (flags: ServerFlags): Promise<TestServer> => {
    const dataDir = join(flags.dataDir!, "restored");
    const bump = ["--bump-revision=1000", "--mark-compacted"];
    await run(["snapshot", "restore", file, "--data-dir", dataDir, ...bump], { program: "etcdutl" });
    return server({ ...flags, dataDir });
  };
  return { a, b, atA, atB, restore };
}

const statusOf = (site: TestServer) => site.client().standby.status();

async function has(site: TestServer, key: string): Promise<boolean> {
  return (await site.client().kv.get(key, { serializable: true })).count === 1n;
}

async function expectSplitBrain(one: TestServer, other: TestServer): Promise<void> {
  await expect.poll(() => statusOf(one)).toMatchObject({ role: "active", rivals: [other.endpoint] });
  await expect.poll(() => statusOf(other)).toMatchObject({ role: "active", rivals: [one.endpoint] });
}

/** Types the command that `why` prints at a standby that waits. */
async function typeAdvice(
  standby: TestServer,
  verb: "follow" | "promote",
  loss = "lacks 1 of this standby's writes",
): Promise<void> {
  await expect.poll(() => typed(standby, "standby", "status")).toContain(loss);
  const why = await typed(standby, "why");
  const { command } = await (verb === "follow"
    ? advised(why.replace(/.*promote --endpoints/s, ""), "quorate standby follow … --endpoints=…")
    : advised(why, ": quorate standby promote --endpoints=…"));
  await type(command);
}

test("a primary that returns beside its restored copy continues, until that is promoted by force", async () => {
  const { a, b, atA, atB, restore } = await sitesWithSnapshot();
  await Promise.all([a.stop(), b.stop()]);
  const copy = await restore(atB);
  const returned = await server(atA);
  await expectSplitBrain(returned, copy);
  expect(await typed(copy, "standby", "promote", "--force", "--practice")).toContain("cannot be combined");
  expect(await typed(copy, "standby", "promote", "--force")).toMatch(/^promoted/m);
  await expect.poll(() => roleOf(returned.client())).toBe("handed over");

  await returned.client().standby.promote({ force: true });
  await returned.client().kv.put("probe", "");
});

test.for(cases<"this" | "that">(["that"], ["this"]))(
  "the advice for a split brain keeps %s cluster",
  async (choice) => {
    const { a, b, atA, atB, restore } = await sitesWithSnapshot();
    await Promise.all([a.stop(), b.stop()]);
    const [copy, returned] = [await restore(atB), await server(atA)];
    await expectSplitBrain(returned, copy);
    const why = await typed(returned, "why");
    const { command } = await (choice === "this"
      ? advised(why, "To keep this one")
      : advised(why, "To keep that one"));
    await type(command);
    const [kept, other] = choice === "this" ? [returned, copy] : [copy, returned];
    await kept.client().kv.put("later", "");
    await expect.poll(() => has(other, "later")).toBe(true);
    expect(await has(other, "new")).toBe(choice === "this");
  },
);

test("an abandoned failover does not stop a restored primary, and a forced promotion revokes it", async () => {
  const { a, b, atA, atB, restore } = await sitesWithSnapshot();
  await a.stop();
  await b.client().standby.promote();
  await b.stop();
  const restored = await restore({ ...atA, standbyOf: [b.endpoint] });
  await restored.client().kv.put("since", "");
  const abandoned = await server(atB);
  await expectSplitBrain(restored, abandoned);
  await restored.client().standby.promote({ force: true });
  await expect.poll(() => roleOf(abandoned.client())).toBe("handed over");
});

longTest(
  "a restored standby follows a primary that starts later, and leaves its revision alone",
  async () => {
    const { a, b, atA, atB, restore } = await sitesWithSnapshot();
    await Promise.all([a.stop(), b.stop()]);
    const seeded = await restore({ ...atB, standbyOf: [a.endpoint] });
    await expect.poll(() => typed(seeded, "why")).toContain("finds no primary at --standby-of");
    const primary = await server(atA);
    await replicated(primary.client(), seeded.endpoint);
    expect((await statusOf(primary)).header?.revision).toBe(3n);
  },
);

test("a site that is seeded without a timeline ID accepts writes only after the command that it names", async () => {
  const [primary, { dataDir }] = [await server(), await lastingSite()];
  const [file, seed] = [join(dataDir!, "seed.db"), join(dataDir!, "seed")];
  await primary.client().kv.put("old", "");
  await typed(primary, "snapshot", "save", file);
  await run(["snapshot", "restore", file, "--data-dir", seed, "--bump-revision=0"], { program: "etcdutl" });
  const seeded = await server({ dataDir: seed, standbyOf: [primary.endpoint] });
  expect(await outcomeOfPut(seeded.client())).not.toBe("accepted");
  const { command } = await advised(
    await typed(seeded, "why"),
    "To accept writes here: quorate standby promote --force",
  );
  await type(command, seeded.endpoint);
  await seeded.client().kv.put("own", "");
});

test.for(cases<"follow" | "promote" | "force" | "undo">(["follow", "promote"], ["force", "undo"]))(
  "the standby of a restored primary keeps its newer data until: %s",
  async (choice) => {
    const { a, b, atA, restore } = await sitesWithSnapshot();
    await a.stop();
    const restored = await restore(atA);
    await expect.poll(() => typed(restored, "why")).toContain("waiting for an operator");
    expect(await has(b, "new")).toBe(true);
    if (choice === "promote") {
      await typeAdvice(b, choice);
      await expect.poll(() => roleOf(restored.client())).toBe("handed over");
    } else if (choice === "undo") {
      await restored.stop();
      await replicated((await server(atA)).client(), b.endpoint);
    } else {
      await (choice === "force" ? restored.client().standby.promote({ force: true }) : typeAdvice(b, choice));
      await caughtUp(restored.client(), b.client());
      expect((await statusOf(b)).givenUp?.count).toBe(1n);
    }
    expect(await has(b, "new")).toBe(choice === "promote" || choice === "undo");
  },
);

test("a standby waits when an old data directory of its primary is put back, however much that writes", async () => {
  const { a, b, atA } = await sitesWithSnapshot();
  await a.stop();
  const { dataDir } = await lastingSite();
  await cp(atA.dataDir!, dataDir!, { recursive: true });
  const later = await server(atA);
  await later.client().kv.put("latest", "");
  await replicated(later.client(), b.endpoint);
  await later.stop();
  const old = await server({ ...atA, dataDir: dataDir! });
  await expect.poll(() => statusOf(b)).toMatchObject({ waits: true });
  for (const key of ["x", "y"]) await old.client().kv.put(key, "");
  await typeAdvice(b, "follow");
  await caughtUp(old.client(), b.client());
  expect([await has(b, "latest"), await has(b, "x")]).toEqual([false, true]);
});

test("the winner of a split brain continues above a restored copy that clients have only read", async () => {
  const { a, b, atB, restore } = await sitesWithSnapshot();
  await b.stop();
  const copy = await restore(atB);
  const seen = (await copy.client().kv.get("old")).header!.revision;
  await typed(copy, "standby", "follow", a.endpoint);
  expect((await statusOf(a)).header?.revision).toBeGreaterThan(seen);
});

longTest(
  "a primary whose restore is undone continues above the bump that its standby has followed",
  async () => {
    const { a, b, atA, restore } = await sitesWithSnapshot();
    await typed(a, "snapshot", "save", join(atA.dataDir!, "backup.db"));
    await a.stop();
    const restored = await restore(atA);
    await replicated(restored.client(), b.endpoint);
    const seen = (await statusOf(b)).header!.revision;
    await restored.stop();
    const returned = await server(atA);
    await caughtUp(returned.client(), b.client());
    expect((await statusOf(returned)).header?.revision).toBeGreaterThan(seen);
  },
);

longTest(
  "a primary that is restored again learns of its waiting standby, and stops for its promotion",
  async () => {
    const { a, b, atA, restore } = await sitesWithSnapshot();
    await a.stop();
    const first = await restore(atA);
    await expect.poll(() => typed(first, "why")).toContain("waiting for an operator");
    await first.stop();
    const second = await restore({ ...atA, dataDir: join(atA.dataDir!, "again") });
    await expect.poll(() => typed(second, "endpoint", "status")).toContain("away since");
    await expect.poll(() => typed(second, "why")).toContain("waiting for an operator");
    await typeAdvice(b, "promote");
    await expect.poll(() => roleOf(second.client())).toBe("handed over");
  },
);

longTest("a forced promotion does not hide a split brain with a site that it cannot stop", async () => {
  const { a, b, atA, restore } = await sitesWithSnapshot();
  await Promise.all([a.stop(), b.stop()]);
  const moved = await restore({ ...(await lastingSite()), standbyOf: [a.endpoint] });
  await expect.poll(() => outcomeOfPut(moved.client())).toBe("accepted");
  const returned = await server(atA);
  await expectSplitBrain(moved, returned);
  await moved.client().standby.promote({ force: true });
  await expectSplitBrain(moved, returned);
});

/** The primary is restored from a snapshot that has all keys, and lacks only the effect of `command`. */
async function restoredBefore(command: string) {
  const { a, b, atA, restore } = await sitesWithSnapshot();
  for (const setup of ["user add old:secret", "role add old"]) await typed(a, ...setup.split(" "));
  await typed(a, "snapshot", "save", join(atA.dataDir!, "backup.db"));
  await typed(a, ...command.split(" "));
  await caughtUp(a.client(), b.client());
  await a.stop();
  return { b, restored: await restore(atA) };
}

test.for(
  cases<readonly [command: string, verb: "promote" | "follow", users: string]>(
    [["user add new:secret", "promote", "new\nold\n"]],
    [["user delete old", "follow", "old\n"]],
  ),
)("a standby waits if its restored primary lacks only '%s', until: %s", async ([command, verb, users]) => {
  const { b, restored } = await restoredBefore(command);
  await expect.poll(() => typed(restored, "why")).toContain("waiting for an operator");
  await typeAdvice(b, verb, "users, roles");
  if (verb === "follow") await caughtUp(restored.client(), b.client());
  expect(await typed(b, "user", "list")).toBe(users);
});

test("a standby follows a restored primary that lacks only a lease without keys", async () => {
  const { b, restored } = await restoredBefore("lease grant 60");
  await caughtUp(restored.client(), b.client());
});
