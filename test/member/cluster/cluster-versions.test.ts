/** If this fails, a downgrade begins that not all members understand, or it never ends. */

import { beforeEach, expect, test } from "vitest";
import { Later } from "../../../src/base/async/later.js";
import { storeError } from "../../../src/base/etcd/errors.js";
import { type Logger, silentLogger } from "../../../src/base/logger.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import { ownServer } from "../../../src/core/auth/caller.js";
import { Membership } from "../../../src/core/membership/membership.js";
import { ClusterVersionSetRequest, DowngradeInfoSetRequest } from "../../../src/gen/membership.js";
import { ClusterVersions } from "../../../src/member/cluster/cluster-versions.js";
import { Waiter } from "../../../src/member/requests/waiters.js";
import { MemoryState } from "../../support/fakes/memory-state.js";
import { defaultTimers, type Parts } from "../fakes.js";

/** Of the second member; an error if it does not answer. */
let release: string | undefined | Error;
let asked: number;
let role: string;
let lines: string[];
let membership: Membership;
let versions: ClusterVersions;

/** Applies what the leader proposes, as the log would. */
function propose(field: number, body: Uint8Array): Later<never> {
  if (field === RequestField.ClusterVersionSet)
    membership.setClusterVersion(ClusterVersionSetRequest.decode(body).ver);
  else {
    const { enabled, ver } = DowngradeInfoSetRequest.decode(body);
    membership.setDowngradeTarget(enabled ? ver : undefined);
  }
  const answer = new Later<never>();
  answer.resolve({ kind: "done" } as never);
  return answer;
}

beforeEach(() => {
  release = "3.7.0";
  asked = 0;
  role = "leader";
  lines = [];
  membership = new Membership({ records: new MemoryState() });
  for (const id of [1n, 2n])
    membership.add({ id, name: `m${id}`, peerUrls: [`http://m${id}`], clientUrls: [], isLearner: false });
  membership.setClusterVersion("3.7.0");
  versions = versionsOf("3.7.0");
});

/** The part of a member that has this release. */
function versionsOf(clusterVersion: string): ClusterVersions {
  const addLine: Logger["info"] = (_caller, message) => lines.push(message);
  return new ClusterVersions({ ...defaultTimers, memberId: 1n, clusterVersion }, {
    core: {
      state: { membership },
      raft: {
        state: {
          get role() {
            return role;
          },
        },
      },
    },
    peers: {
      ask: async (_member: bigint, question: string) => {
        expect(question).toBe("describe");
        asked++;
        if (release instanceof Error) throw release;
        return { release };
      },
    },
    requests: {
      propose,
      linearize: () => {
        const confirmed = new Waiter<void>(0, 1);
        confirmed.resolve();
        return confirmed;
      },
    },
    logger: { ...silentLogger, info: addLine, warn: addLine },
  } as unknown as Parts);
}

async function look(): Promise<void> {
  versions.look();
  await new Promise(setImmediate);
}

test("a downgrade lowers the cluster version, and its end raises it again", async () => {
  expect(await versions.enableDowngrade("3.6", ownServer)).toBe("3.7.0");
  await expect(versions.enableDowngrade("3.6", ownServer)).rejects.toThrow("DowngradeInProcess");
  await look();
  expect(membership.clusterVersion).toBe("3.6.0");
  await look();
  expect(lines).toEqual(["updated cluster version", "The server is ready to downgrade"]);
  await expect(versions.validateDowngrade("3.6", ownServer)).rejects.toThrow("InvalidDowngradeTargetVersion");
  await expect(versions.validateDowngrade("3.5", ownServer)).rejects.toThrow("DowngradeInProcess");
  expect(await versions.cancelDowngrade(ownServer)).toBe("3.6.0");
  expect(await versions.cancelDowngrade(ownServer)).toBe("3.6.0");
  await look();
  expect(membership.clusterVersion).toBe("3.7.0");
});

test("a downgrade needs the answers of all members", async () => {
  release = storeError("Timeout");
  await expect(versions.enableDowngrade("3.6", ownServer)).rejects.toThrow("Unhealthy");
  expect(membership.downgradeTarget).toBeUndefined();
});

test("a downgrade ends when all members have the older release", async () => {
  await versions.enableDowngrade("3.6", ownServer);
  release = "3.6.0";
  versions.endDowngrade();
  await new Promise(setImmediate);
  expect(membership.downgradeTarget).toBe("3.6.0");
  const asOlder = versionsOf("3.6.0");
  asOlder.endDowngrade();
  await new Promise(setImmediate);
  expect(membership.downgradeTarget).toBeUndefined();
  expect(lines).toContain("the cluster has been downgraded");
});

test("an upgrade is noticed only when all members answer, and only the leader asks", async () => {
  membership.setClusterVersion("3.6.0");
  role = "follower";
  await look();
  expect(asked).toBe(0);
  role = "leader";
  release = storeError("Timeout");
  await look();
  expect(membership.clusterVersion).toBe("3.6.0");
  release = "3.7.0";
  await look();
  expect(membership.clusterVersion).toBe("3.7.0");
  await look();
  expect(asked).toBe(2);
});
