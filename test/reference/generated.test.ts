/** Keeps the generated reference and the copies of the release number current. With -u, it rewrites them. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { apiPage } from "./api-page.js";
import { commandsPage } from "./commands-page.js";
import { errorsPage } from "./errors-page.js";
import { findingsPage } from "./findings-page.js";
import { flagsPage } from "./flags-page.js";
import { limitsPage } from "./limits-page.js";
import { rewriteCommand } from "./markdown.js";
import { metricsPage } from "./metrics-page.js";

const root = join(import.meta.dirname, "../..");
const read = (file: string): string => readFileSync(join(root, file), "utf8");

function expectCurrent(file: string, text: string): Promise<void> {
  return expect(text).toMatchFileSnapshot(join(root, file), `if it is stale, run: ${rewriteCommand} #`);
}

test.each([
  ["docs/reference/api.md", apiPage],
  ["docs/reference/commands.md", commandsPage],
  ["docs/reference/errors.md", errorsPage],
  ["docs/reference/findings.md", findingsPage],
  ["docs/reference/flags.md", flagsPage],
  ["docs/reference/limits.md", limitsPage],
  ["docs/reference/metrics.md", metricsPage],
])("%s agrees with the code", expectCurrent);

const { version } = JSON.parse(read("package.json")) as { readonly version: string };
/** In the name of a file, the number ends before "-chart" or "-linux". In kubeadm's tag, the number before "-quorate-" is etcd's. */
const release =
  /(?<=quorateVersion = "|quorate\/etcd:|quorate-|^(?:version|appVersion): )\d+\.\d+\.\d+(?:-(?!chart|linux|quorate)[\w.]+)?(?!\d|-quorate-)/gm;

test.each([
  "src/base/etcd/version.ts",
  "examples/compose.yaml",
  "examples/kubernetes/quorate.yaml",
  "examples/kubernetes/kubeadm/config.yaml",
  "packaging/chart/Chart.yaml",
  "packaging/chart/README.md",
  "docs/start/install.md",
  "docs/operate/kubernetes.md",
])("%s has the release number of package.json", async (file) => {
  expect(read(file)).toMatch(release);
  await expectCurrent(file, read(file).replace(release, version));
});

test("the newest release in the changelog is that of package.json", () => {
  const heading = /^## (?!Unreleased$)(.*)$/m.exec(read("CHANGELOG.md"))?.[1];
  expect(heading?.replace(/\d{4}-\d\d-\d\d/, "date")).toBe(`${version} (date)`);
});
