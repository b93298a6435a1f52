/** If these fail, the commands pass an incomplete history off as whole, give useless advice, or write the keys of others into a namespace. */
import { once } from "node:events";
import { cp, readdir, readFile, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startProxy } from "../../extensions/proxy/start-proxy.js";
import { server } from "../../extensions/standby/sites.js";
import { run } from "../../support/fakes/fake-host.js";
import { patienceMs } from "../../support/patience.js";
import { tempPathForTest } from "../../support/vitest/fixtures.js";

/** The exit status, and all output. */
async function typed({ endpoint }: { readonly endpoint: string }, line: string): Promise<string> {
  const argv = [...line.split(" "), `--endpoints=${endpoint}`, `--command-timeout=${patienceMs}ms`];
  const { exitCode, out, error } = await run(argv, { program: "quorate" });
  return `${exitCode} ${out}${error}`;
}

/** Only its backups have revision 2, which creates "key", and 3, which deletes it. */
async function compactedMember(flags: Parameters<typeof server>[0] = {}) {
  const backupDir = await tempPathForTest("backups");
  const member = await server({ ...flags, backupDir });
  const { kv } = member.client();
  await expect.poll(async () => (await readdir(backupDir)).join()).toContain(".db");
  await kv.put("key", "former".repeat(10_000));
  await kv.delete("key");
  await kv.compact(3n);
  await expect.poll(() => typed(member, "history key")).toMatch(/^0 .*deleted key\n.*created key\n/s);
  return { member, kv, backupDir };
}

test("history and undelete fail at a hole in the backups", async () => {
  const { member, backupDir } = await compactedMember();
  const copy = await tempPathForTest("copy");
  await cp(backupDir, copy, { recursive: true, filter: (path) => !path.endsWith(".part") });
  for (const name of await readdir(copy)) {
    if (!name.endsWith(".log")) continue;
    const path = join(copy, name);
    await writeFile(path, (await readFile(path, "latin1")).replace("former", "FORMER"), "latin1");
  }
  for (const command of ["history", "undelete"])
    expect(await typed(member, `${command} key --from=${copy}`)).toMatch(
      /^1 .*the backups lack .*Error: the history is incomplete/s,
    );
});

test("history succeeds if revisions are merely older than the oldest backup", async () => {
  const [dataDir, backupDir] = [await tempPathForTest("data"), await tempPathForTest("backups")];
  const before = await server({ dataDir });
  for (const value of ["a", "b"]) await before.client().kv.put("key", value);
  await before.client().kv.compact(3n);
  await before.stop();
  const member = await server({ dataDir, backupDir });
  await expect.poll(() => typed(member, "history key")).toContain("they begin after that");
  expect(await typed(member, "history key")).toMatch(/^0 /);
});

test("through a proxy, nothing dials the URL that it advertises, and `clients` names the cause", async () => {
  const member = await server({ auditLog: join(await tempPathForTest("audit"), "audit.log") });
  await member.client().kv.put("key", "1");
  let dials = 0;
  await using advertised = createServer((socket) => {
    dials++;
    socket.destroy();
  });
  await once(advertised.listen(0, "127.0.0.1"), "listening");
  const url = `127.0.0.1:${(advertised.address() as AddressInfo).port}`;
  const proxy = await startProxy([`--endpoints=${member.endpoint}`, `--advertise-client-url=${url}`]);
  onTestFinished(async () => void (await proxy.process.kill()));
  expect(await typed(proxy, "history key")).toMatch(/^0 .*created key\n.*that the proxy hides was not read/s);
  expect(await typed(proxy, "clients")).toMatch(/^1 Error: this endpoint is a proxy/);
  expect(dials).toBe(0);
});

test("through a proxy with a namespace, even named backups are not read", async () => {
  const { member, kv, backupDir } = await compactedMember();
  const proxy = await startProxy([`--endpoints=${member.endpoint}`, "--namespace=app/"]);
  onTestFinished(async () => void (await proxy.process.kill()));
  for (const command of ["undo 3", "undelete key"])
    expect(await typed(proxy, `${command} --from=${backupDir}`)).toMatch(/^1 .*a proxy with a namespace/s);
  expect((await kv.get("", { prefix: true })).count).toBe(0n);
});

test("at a full store, undo advises no export of a compacted revision", async () => {
  const { member, kv } = await compactedMember({ quotaBackendBytes: 1_000_000 });
  const fill = (at: number) => kv.put(`fill/${at}`, crypto.getRandomValues(new Uint8Array(50_000)));
  await expect(async () => {
    for (let at = 0; ; at++) await fill(at);
  }).rejects.toThrow("database space exceeded");
  const text = await typed(member, "undo 3");
  expect(text).toContain("Free space, and run the undo again");
  expect(text).not.toContain("export");
});
