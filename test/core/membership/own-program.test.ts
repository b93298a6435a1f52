/** If this fails, a member skips an entry that it does not know, or a member that is down blocks one that all know. */
import { expect, test } from "vitest";
import { oldestFeatureVersion } from "../../../src/base/etcd/version.js";
import { requireFeatureVersion } from "../../../src/core/membership/own-program.js";
import { CoreCluster } from "../lease/core-cluster.js";

test("a new kind of entry enters the log only after all members have been updated, and then also without them", () => {
  const { membership } = new CoreCluster(3).members[0]!.core.state;
  const next = oldestFeatureVersion + 1;
  const check = (needed: number, ofSecond?: number) => () =>
    requireFeatureVersion(needed, membership, (id) => (id === 2n ? ofSecond : next), "entries");
  expect(check(oldestFeatureVersion)).not.toThrow();
  expect(check(next)).toThrow(/update or start \w*2$/);
  expect(check(next, oldestFeatureVersion)).toThrow(/update or start \w*2$/);
  expect(check(next, next)).not.toThrow();
  membership.raiseFeatureVersion(next);
  expect(check(next)).not.toThrow();
});
