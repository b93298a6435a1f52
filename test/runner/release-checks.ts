/**
 * `npm run release-checks` runs each release check that has not passed for this commit yet, and prints a table with their times.
 * `npm run release-checks -- <name>...` runs these checks, also if they have passed.
 * `npm run release-checks -- --list` prints only the table.
 * The checkout must have no changes. docs/internals/releasing.md says what the host needs.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
// @ts-expect-error: a program of the build, without types.
import { packagedNode } from "../../packaging/node.mjs";
import { lastReleaseCommit } from "../support/processes/old-release.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { upgradableReleases } from "../support/releases.js";
import { printHelpIfAsked } from "../support/script-help.js";
import { type Check, Checklist, Refusal } from "./checklist.js";

const { engines } = JSON.parse(readFileSync(join(repositoryRoot, "package.json"), "utf8"));
const oldestNode = /\d+/.exec(engines.node)![0];

/** In the order in which they run. */
const checks: readonly Check[] = [
  ...[oldestNode, packagedNode.major].map((major) => ({
    name: `ci-node-${major}`,
    command: `.ci/run-in-clone ${major}`,
    shows: `CI passes in a fresh clone on Node.js ${major}`,
  })),
  {
    name: "long-tests",
    command: "npm ci && CI=true QUORATE_LONG_TESTS=1 npm run test:all",
    shows: "both levels of tests pass with the repetitions that CI leaves out",
  },
  { name: "gate", command: "npm run bench -- --gate", shows: "no row is slower than in the last release" },
  ...upgradableReleases.map(({ version, commit }) => ({
    name: `upgrade-${version}`,
    command: `npm run cluster-test -- upgrade --from ${commit}`,
    shows: "a rolling upgrade from that release loses nothing",
  })),
  {
    name: "container",
    command: "npm run cluster-test -- container",
    shows: "a member survives a full container",
  },
  {
    name: "never-worse",
    command: "npm run cluster-test -- never-worse",
    shows: "no client loses what it keeps without the mitigation, or with etcd",
  },
  {
    name: "overload",
    command: "npm run cluster-test -- overload --programs quorate",
    shows: "a flood costs no lease, no leader and no write of a bystander",
  },
  {
    name: "admission",
    command: "npm run cluster-test -- admission",
    shows: "admission control harms no client in a dozen of the simulator's cases",
  },
  {
    name: "packages",
    // It downloads systemd and Docker.
    command: "apt-get update -qq && npm run package-test",
    shows: "the packages, the example manifests, and the pages for systemd and Compose work",
  },
  { name: "chart", command: "npm run chart-test", shows: "the chart scales and recovers as the manual says" },
  {
    name: "mix",
    command: `npm run cluster-test -- mix --minutes 60 --from ${lastReleaseCommit}`,
    shows: "the guarantees hold under random faults and floods, also during an upgrade",
  },
  {
    name: "mix-self-managed",
    command: "npm run cluster-test -- mix --minutes 60 --self-managed",
    shows: "the guarantees hold while members rebuild wiped volumes",
  },
];

printHelpIfAsked(import.meta.url);
const args = process.argv.slice(2).filter((word) => word !== "--");
const checklist = new Checklist(repositoryRoot, checks);
try {
  if (!args.includes("--list")) process.exitCode = checklist.run(args, console.log) ? 0 : 1;
} catch (error) {
  if (!(error instanceof Refusal)) throw error;
  console.error(`Stopped, because ${error.message}`);
  process.exitCode = 2;
}
console.log(checklist.table().join("\n"));
