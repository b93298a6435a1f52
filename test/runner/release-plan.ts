/**
 * The release checks, in their order. They have what CI lacks, and judge safety: a pause counts only as an outage (test/support/pauses.ts).
 * Short stages come first, so that a fault shows early.
 */
import { lastRelease, upgradableReleases } from "../support/releases.js";
import type { Plan } from "./checklist.js";
import { check, freshSeeds, packageTest, scenario } from "./commands.js";

/** The search for a shorter plan would only delay the verdict. The log names the plan, for `mix --plan`. */
const mix = (args: string): string => scenario(`mix --minutes 15 --shrink-minutes 0 ${args}`);

export const releasePlan: Plan = [
  upgradableReleases.map(({ commit }) =>
    check(
      `upgrade-${commit}`,
      scenario(`upgrade --from ${commit}`),
      "a rolling upgrade from that release and its rollback lose nothing",
    ),
  ),
  // Its generator needs a core to outrun the members.
  [
    check(
      "overload",
      scenario("overload --programs quorate"),
      "a flood costs no lease, and no write of a bystander",
    ),
  ],
  freshSeeds(4),
  [check("long-cases", "npm run test:long-cases", "the cases that CI leaves out pass")],
  [
    check(
      "mix",
      mix(`--from ${lastRelease.commit}`),
      "the guarantees hold under random faults and floods, also during an upgrade",
    ),
    check(
      "mix-self-managed",
      mix("--self-managed"),
      "the guarantees hold while members rebuild wiped volumes",
    ),
  ],
  [
    check(
      "chart",
      "npm run chart-test",
      "the chart rolls out, resizes, recovers and restores as the manual says",
    ),
    check(
      "packages",
      packageTest([], ["release", "start"]),
      "the packages, the example manifests, and each day of a cluster with systemd or Compose work",
    ),
  ],
  // These use all the CPU time that they get, and would starve the clusters of the other stages.
  [
    check(
      "release",
      packageTest(["release"]),
      "two builds of the release are equal byte for byte, and its packages for arm64 serve a write",
    ),
    check("container", scenario("container --memory-mib 256"), "a member survives a full container"),
    check(
      "container-large",
      scenario("container --memory-mib 1024 --faults large-values,long-leased-keys"),
      "it also survives one of 1 GiB",
    ),
  ],
];
