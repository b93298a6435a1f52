/** A cluster rolls from the archive of an earlier release to the one of this checkout, and back. */

import { join } from "node:path";
import { expect, test } from "vitest";
import { runUpgrade } from "../../../cluster-test/scenarios/members/upgrade.js";
import { findCommit, packageRelease, packageServer } from "../../support/processes/old-release.js";
import { repositoryRoot } from "../../support/processes/server-binary.js";
import { upgradableReleases } from "../../support/releases.js";
import { tempDirForEachTest } from "../../support/vitest/fixtures.js";

const directory = tempDirForEachTest("releases");

test.each(upgradableReleases)(
  "operators replace the archive of $version ($commit) member by member, roll back, and lose nothing",
  async ({ commit }) => {
    const found = findCommit(commit);
    if ("missing" in found) throw new Error(found.missing);
    const old = await packageRelease(found.hash, directory.path);
    const current = await packageServer(repositoryRoot, join(directory.path, "current"));
    const report = await runUpgrade(current, {
      old,
      leader: "last",
      rollsBack: true,
      writesBetween: 10,
      cutLogs: false,
      callMsMax: 30_000,
      log: () => {},
    });
    expect(report.operations).toBeGreaterThan(100);
  },
);
