/** Every flag and feature gate has an effect, or says that it has none. If this fails, an operator relies on a setting that is ignored. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { extensions } from "../../../src/server/extensions.js";
import { type FeatureSpec, featureNames, featureSpecs } from "../../../src/server/flags/feature-gates.js";
import { FlagTable } from "../../../src/server/flags/flag-table.js";
import { loadConfig } from "../../../src/server/flags/load-config.js";
import { MemberSettings } from "../../../src/server/flags/member-settings.js";
import { memberLocalAddress } from "../../../src/server/network/local-address.js";
import { configOf, warningsOf } from "./loaded.js";

const sources = join(import.meta.dirname, "../../../src");
const files = readdirSync(sources, { recursive: true, encoding: "utf8" }).filter((name) =>
  name.endsWith(".ts"),
);

/** The code of src/ without its comments, and without the files that begin with `except`. */
function codeExcept(except: string): string {
  const texts = files
    .filter((name) => !name.startsWith(except))
    .map((name) => readFileSync(join(sources, name), "utf8"));
  return texts.join("\n").replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*/gm, "");
}

/** Some flags are read only together with another one. */
const situations: readonly (readonly string[])[] = [
  [],
  ["--discovery-token=t", "--discovery-endpoints=https://127.0.0.1:1"],
  ["--enable-log-rotation", "--log-outputs=member.log"],
  [
    "--enable-distributed-tracing",
    "--audit-log=audit.log",
    "--backup-dir=backups",
    "--dns-listen=127.0.0.1:5353",
  ],
  ["--standby-of=https://127.0.0.1:1"],
];

test("each flag is read, or warns that it has no effect", async () => {
  const readers = (["text", "bool", "number", "durationMs", "positive", "list", "urls"] as const).map(
    (name) => vi.spyOn(MemberSettings.prototype, name),
  );
  onTestFinished(() => void vi.restoreAllMocks());
  for (const args of situations)
    expect((await loadConfig({ args, environment: {}, defaultHost: undefined, extensions })).kind).toBe(
      "run",
    );
  const read = new Set(["feature-gates", ...readers.flatMap(({ mock }) => mock.calls.map(([name]) => name))]);
  const specs = new FlagTable(extensions).settings;
  expect(
    specs.filter(({ name, noEffect }) => noEffect === undefined && !read.has(name)).map(({ name }) => name),
  ).toEqual([]);
  for (const { name, defaultText } of specs.filter(({ noEffect }) => noEffect !== undefined))
    expect(await warningsOf([`--${name}=${defaultText}`])).toContainEqual(
      expect.stringContaining(`"--${name}"`),
    );
});

test("each setting that the flags make is used by the member", async () => {
  const namesIn = (value: unknown): readonly string[] =>
    typeof value !== "object" || value === null || Array.isArray(value)
      ? []
      : Object.entries(value).flatMap(([name, inner]) => [name, ...namesIn(inner)]);
  const { features: _gates, ...settings } = await configOf(situations[1]!);
  const words = new Set(
    codeExcept("server/flags/")
      .replace(/readonly \w+\??:/g, "")
      .match(/\w+/g),
  );
  expect(namesIn(settings).filter((name) => !words.has(name))).toEqual([]);
});

test("each feature gate is read, or warns that it has no effect", async () => {
  const code = codeExcept("server/flags/feature-gates.ts");
  for (const name of featureNames.filter((gate) => !gate.startsWith("All"))) {
    const { noEffect }: FeatureSpec = featureSpecs[name];
    const isRead = new RegExp(`features(\\(\\))?\\.${name}\\b`).test(code);
    const warnings = await warningsOf([`--feature-gates=${name}=true`]);
    const warns = warnings.some((text) => text.includes("has no effect") && text.includes(name));
    expect({ name, isRead, warns }).toEqual({
      name,
      isRead: noEffect === undefined,
      warns: noEffect !== undefined,
    });
  }
});

test("several --feature-gates add up", async () => {
  const gates = ["InitialCorruptCheck=true,LeaseCheckpoint=true", "LeaseCheckpoint=false"];
  const { features } = await configOf(gates.map((text) => `--feature-gates=${text}`));
  expect(features).toMatchObject({ InitialCorruptCheck: true, LeaseCheckpoint: false });
});

test.each([
  ["true", "http://127.0.0.2:2380,http://192.0.2.1:2380,http://192.0.2.2:2380", "192.0.2.1"],
  ["true", "http://[::1]:2380,http://[fd00::1]:2380", "fd00::1"],
  ["true", "http://0.0.0.0:2380,http://m1.example:2380", undefined],
  ["false", "http://192.0.2.1:2380", undefined],
])("SetMemberLocalAddr=%s with %s connects from %s", async (value, urls, address) => {
  const config = await configOf([
    `--feature-gates=SetMemberLocalAddr=${value}`,
    `--initial-advertise-peer-urls=${urls}`,
  ]);
  expect(memberLocalAddress(config, silentLogger)).toBe(address);
});
