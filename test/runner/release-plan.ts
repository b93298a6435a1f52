/**
 * The release checks, in their order. A check runs alone if it judges latency, needs a free core, or keeps both cores busy anyway.
 * Short checks come first, so that a fault shows early.
 */
import { lastRelease, upgradableReleases } from "../support/releases.js";
import type { Check, Plan } from "./checklist.js";

const scenario = (args: string): string => `npm run cluster-test -- ${args}`;
/** For a check that writes to its checkout while others run. */
const inClone = (command: string): string => `.ci/run-in-clone 'npm ci && ${command}'`;

const daysFile = "test/packaging/long/days.check.ts";
const releaseFile = "test/packaging/long/release.check.ts";
const mixMinutes = 15;

/** The search for a shorter plan would only delay the verdict. The log names the plan, for `mix --plan`. */
function mix(name: string, args: string, shows: string): Check {
  const command = scenario(`mix --minutes ${mixMinutes} --shrink-minutes 0 ${args}`);
  return { name, command, shows, minutes: mixMinutes + 1, limitMinutes: mixMinutes + 10 };
}

const alone: readonly Check[] = [
  ...upgradableReleases.map(({ commit }) => ({
    name: `upgrade-${commit}`,
    command: scenario(`upgrade --from ${commit}`),
    shows: "a rolling upgrade from that release and its rollback lose nothing",
    minutes: 1,
    limitMinutes: 10,
  })),
  {
    name: "overload",
    command: scenario("overload --programs quorate"),
    shows: "a flood costs no lease, no leader and no write of a bystander",
    minutes: 2,
    limitMinutes: 10,
  },
  {
    name: "days",
    command: `npm run package-test -- ${daysFile}`,
    shows:
      "each day of a cluster's life works on hosts with systemd, and none without a disaster stops a client's writes for a second",
    minutes: 14,
    limitMinutes: 30,
  },
  {
    name: "never-worse",
    command: scenario("never-worse"),
    shows: "no client loses what it keeps without the mitigation, or with etcd",
    minutes: 14,
    limitMinutes: 30,
  },
  {
    name: "admission",
    // It judges against the same build without admission control. Each further program is only printed, and takes 5 minutes.
    command: scenario("admission --programs release"),
    shows: "admission control harms no client in a dozen of the simulator's cases",
    minutes: 15,
    limitMinutes: 30,
  },
  mix(
    "mix",
    `--from ${lastRelease.commit}`,
    "the guarantees hold under random faults and floods, also during an upgrade",
  ),
  mix("mix-self-managed", "--self-managed", "the guarantees hold while members rebuild wiped volumes"),
  {
    name: "gate",
    command: "npm run bench -- --gate",
    shows: "no row is slower than in the last release",
    minutes: 30,
    // It first builds the last release and the load generator.
    limitMinutes: 35,
  },
  {
    name: "chart-pauses",
    command: "npm run chart-test -- --pauses",
    shows: "no rollout, drain or change of size stops a client's writes for a second",
    minutes: 38,
    limitMinutes: 60,
  },
  {
    name: "long-tests",
    command: `QUORATE_LONG_TESTS=1 .ci/run-in-clone '.ci/run --no-short-forms'`,
    shows: "CI passes in a fresh clone, with the repetitions that it usually leaves out",
    minutes: 45,
    limitMinutes: 80,
  },
];

/**
 * The first keeps one core busy, and the others mostly wait. Each has its own ports, namespaces and cgroups. Their tightest bound is the
 * 10 s of writes that a restore may lose.
 */
const sideBySide: readonly Check[] = [
  {
    name: "container",
    command: scenario("container"),
    shows: "a member survives a full container",
    minutes: 22,
    limitMinutes: 50,
  },
  {
    name: "packages",
    // It downloads systemd and Docker. The long tests have the files outside of that folder.
    command: inClone(
      `npm run package-test -- test/packaging/long/ --exclude ${daysFile} --exclude ${releaseFile}`,
    ),
    shows: "the packages, the example manifests, and the pages for systemd and Compose work",
    minutes: 22,
    limitMinutes: 50,
  },
  {
    name: "chart-operations",
    command: inClone("npm run chart-test -- --operations"),
    shows: "the chart recovers and restores as the manual says",
    minutes: 18,
    limitMinutes: 50,
  },
  {
    name: "release",
    command: inClone(`npm run package-test -- ${releaseFile}`),
    shows: "two builds of the release are equal byte for byte, and its packages for arm64 serve a write",
    minutes: 6,
    limitMinutes: 30,
  },
];

export const releasePlan: Plan = [...alone.map((check) => [check]), sideBySide];
