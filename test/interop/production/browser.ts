/** Chromium with the CA and root's certificate of a cluster, imported as an administrator does it. It verifies certificates as always. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type BrowserContext, chromium } from "playwright-core";
import { patienceMs } from "../../support/patience.js";
import { runToEnd } from "../../support/processes/child-process.js";
import { findProgram } from "../../support/processes/server-binary.js";
import type { SetupCluster } from "../../support/processes/setup-cluster.js";

export async function startAdminBrowser({ directory, root }: SetupCluster): Promise<BrowserContext> {
  const home = join(directory, "../browser");
  const [store, profile] = [join(home, ".pki/nssdb"), join(home, "profile")];
  for (const folder of [store, join(profile, "Default")]) mkdirSync(folder, { recursive: true });
  const password = readFileSync(join(directory, "admin/root.p12-password"), "utf8").trim();
  for (const [program, ...args] of [
    ["certutil", "-N", "--empty-password"],
    ["certutil", "-A", "-n", "quorate", "-t", "C,,", "-i", root.ca],
    ["pk12util", "-i", join(directory, "admin/root.p12"), "-W", password],
  ] as const) {
    const { code, stderr } = await runToEnd(program, ["-d", `sql:${store}`, ...args]);
    if (code !== 0) throw new Error(`${program}: ${stderr}`);
  }
  // This answers the dialog that asks which certificate to show.
  const exceptions = { auto_select_certificate: { "https://127.0.0.1:*,*": { setting: { filters: [{}] } } } };
  writeFileSync(
    join(profile, "Default/Preferences"),
    JSON.stringify({ profile: { content_settings: { exceptions } } }),
  );
  const executablePath = findProgram("chromium");
  if (executablePath === undefined) throw new Error("chromium is not in PATH");
  const browser = await chromium.launchPersistentContext(profile, {
    executablePath,
    args: ["--no-sandbox", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
    env: { ...process.env, HOME: home },
    timeout: patienceMs,
  });
  browser.setDefaultTimeout(patienceMs);
  return browser;
}
