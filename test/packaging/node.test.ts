/**
 * If this fails, operators install a Node.js that gets no security fixes any more, or members do not run with a Node.js that the package
 * allows.
 */
import "../support/vitest/own-modules.js";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
// @ts-expect-error: a program of the build, without types.
import { checkSupport, findNode, packagedNode } from "../../packaging/node.mjs";
import { ProcessCluster } from "../support/processes/process-cluster.js";
import { repositoryRoot, requireOurBinary } from "../support/processes/server-binary.js";
import { tempPathForTest } from "../support/vitest/fixtures.js";
import { cases } from "../support/vitest/runs.js";
import { succeed } from "./project.js";

afterEach(() => {
  vi.unstubAllEnvs();
});

test("packages with a Node.js without support are refused", () => {
  const end = Date.parse(packagedNode.supportEnds);
  expect(() => checkSupport(packagedNode, end)).not.toThrow();
  expect(() => checkSupport(packagedNode, end + 1)).toThrow("has had no support since");
});

test("a Node.js with another checksum is refused, even if it claims the pinned version", async () => {
  const path = await tempPathForTest("other-node");
  const bin = join(path, `node-${packagedNode.version}-${process.arch}/bin`);
  mkdirSync(bin, { recursive: true });
  writeFileSync(join(bin, "node"), `#!/bin/sh\necho v${packagedNode.version}\n`, { mode: 0o755 });
  expect(() => findNode(path)).toThrow(`pins ${packagedNode.sha256[process.arch]}`);
});

// The oldest is the one of `engines` in package.json. The packages are tested with their own release, all other tests with the one that
// runs them.
test.for(cases([20, 26], [22, 24]))(
  "a member and the commands run with Node.js %i, and print no warning of it",
  { timeout: 180_000 },
  async (major) => {
    // Not the folder of `npm run package`, which another test may fill at the same time.
    const node = findNode(join(repositoryRoot, "node_modules/.cache/tests"), major) as string;
    vi.stubEnv("PATH", `${dirname(node)}:${process.env.PATH}`);
    expect(await succeed(repositoryRoot, "node", "--version")).toMatch(`v${major}.`);
    await using cluster = await ProcessCluster.start(requireOurBinary(), { count: 1 });
    const quorate = (...args: readonly string[]): Promise<string> =>
      succeed(repositoryRoot, "bin/quorate", `--endpoints=${cluster.endpoints[0]}`, ...args);
    expect(await quorate("put", "greeting", "hello")).toBe("OK");
    expect(await quorate("get", "greeting")).toBe("greeting\nhello");
    expect(await quorate("user", "add", "alice:secret")).toBe("User alice created");
    const { process: member } = cluster.members[0]!;
    expect(await cluster.members[0]!.stop()).toEqual({ code: null, signal: "SIGTERM" });
    expect(
      member.stderr
        .tail(1_000)
        .split("\n")
        .filter((line) => !line.startsWith("{")),
    ).toEqual([]);
  },
);
