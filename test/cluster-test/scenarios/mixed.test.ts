/** A short form of the scenario `mixed` of cluster-test/. */
import { describe, expect, test } from "vitest";
import { runMixed } from "../../../cluster-test/scenarios/live-migration/mixed-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { pinnedEtcdBinary } from "../../support/tools/go-tools.js";
import { leaveOut } from "../../support/vitest/leave-out.js";

const title =
  "a running etcd cluster is handed over member by member: clients lose nothing, and all members agree";
const etcd = await pinnedEtcdBinary();

describe("a move from etcd without a stop", () => {
  if ("missing" in etcd) {
    leaveOut([title], etcd.missing);
    return;
  }
  test(title, async () => {
    const report = await runMixed(requireOurBinary(), {
      release: "3.7",
      etcd,
      writesBetween: 10,
      faults: ["kill"],
      faultsAfter: 2,
      andBack: false,
      log: () => {},
    });
    expect(report.replaced).toBe(3);
  });
});
