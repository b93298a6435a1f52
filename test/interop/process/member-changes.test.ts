/** Changes of the members that a client makes too early. If these fail, a script that adds members hangs where etcd tells it to wait. */
import { expect } from "vitest";
import { connect } from "../../../src/client/index.js";
import { freePorts } from "../../support/network/ports.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { describeBinaries, type ProcessCase } from "./binaries.js";

const tooFewStarted = "re-configuration failed due to not enough started members";

const cases: readonly ProcessCase[] = [
  {
    title: "a lone member that has just added one refuses the next change, and does not wait for a quorum",
    run: async (binary) => {
      await using cluster = await ProcessCluster.start(binary, { count: 1 });
      await using client = connect({ endpoints: cluster.endpoints });
      const [first, second] = (await freePorts(2)).map((port) => [`http://127.0.0.1:${port}`]);
      const { member, members } = await client.cluster.memberAdd(first!);
      const lone = members.find(({ ID }) => ID !== member!.ID)!;
      await expect(client.cluster.memberAdd(second!)).rejects.toThrow(tooFewStarted);
      await expect(client.cluster.memberAdd(second!, { learner: true })).rejects.toThrow("unhealthy cluster");
      await expect(client.cluster.memberRemove(lone.ID)).rejects.toThrow(tooFewStarted);
    },
  },
];

describeBinaries(cases);
