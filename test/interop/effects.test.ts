/**
 * A short form of the scenario `effects` of cluster-test/: the same requests to our server and to etcd. If it fails, a cluster with
 * members of both kinds holds other data at each kind, and etcd raises the alarm CORRUPT.
 */
import { describe, test } from "vitest";
import { compareEffects } from "../../cluster-test/scenarios/effects/scenario.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { pinnedEtcdBinary } from "../support/tools/go-tools.js";
import { leaveOut } from "../support/vitest/leave-out.js";

const etcd = await pinnedEtcdBinary();
const title =
  "random requests have the same answers, and leave the same keys, hashes, leases, users and members";

describe("our server and etcd", () => {
  if ("missing" in etcd) leaveOut([title], etcd.missing);
  else {
    test(title, async () => {
      await compareEffects({ ours: requireOurBinary(), etcd }, { seed: 28, requests: 600, shorterTries: 30 });
    });
  }
});
