/** If this fails, an operator of the example manifest cannot apply the new one, or loses writes. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repositoryRoot } from "../../support/processes/server-binary.js";
import { upgradableReleases } from "../../support/releases.js";
import { succeed } from "../project.js";
import { imageOf, plain, Release } from "./rig/release.js";

const example = "examples/kubernetes/quorate.yaml";
const { repository, tag } = imageOf("current");

/** Without comments, and with the image of this checkout. */
function applied(manifest: string): string {
  return manifest.replaceAll(/^ *#.*\n/gm, "").replace(/image: \S+/, `image: ${repository}:${tag}`);
}

/** The releases by their manifest. Many have the same one, and each run takes minutes. */
const earlier = new Map<string, readonly string[]>();
for (const { commit } of upgradableReleases) {
  const manifest = applied(await succeed(repositoryRoot, "git", "show", `${commit}:${example}`));
  earlier.set(manifest, [...(earlier.get(manifest) ?? []), commit]);
}

for (const [old, commits] of earlier)
  test(`the example manifest applies over that of ${commits.join(", ")}, and scales as its head says`, async () => {
    const release = await Release.prepare();
    const { namespace } = release;
    const current = applied(readFileSync(join(repositoryRoot, example), "utf8"));
    const writer = release.startWriter(plain);
    for (const [manifest, size] of [
      [old, 3],
      [current, 3],
      [current.replace("replicas: 3", "replicas: 5").replace('size: "3"', 'size: "5"'), 5],
    ] as const) {
      await namespace.run("kubectl", "apply", "-f", namespace.writeFile("quorate.yaml", manifest));
      await release.settled(size, plain);
      expect(await writer.lost()).toEqual([]);
    }
  });
