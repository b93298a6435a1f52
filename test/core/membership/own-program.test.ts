/** If one of these fails, a member gets an entry that it does not know, or a member that is down blocks one that all know. */
import { expect, test } from "vitest";
import { oldestFeatureVersion } from "../../../src/base/etcd/version.js";
import { requireFeatureVersion } from "../../../src/core/membership/own-program.js";

const next = oldestFeatureVersion + 1;
const published = { id: 2n, name: "m2", peerUrls: [], clientUrls: ["http://m2:2379"], isLearner: false };

function check(needed: number, { member = published, linked = 0, logged = 1 } = {}) {
  const membership = { members: () => [member], featureVersion: logged };
  return () => requireFeatureVersion(needed, membership, () => linked || undefined, "entries");
}

test("a new kind of entry enters the log only after all members have been updated, and then also without them", () => {
  expect(check(oldestFeatureVersion)).not.toThrow();
  expect(check(next)).toThrow(/update or start m2$/);
  expect(check(next, { linked: oldestFeatureVersion })).toThrow(/update or start m2$/);
  expect(check(next, { linked: next })).not.toThrow();
  expect(check(next, { logged: next })).not.toThrow();
});

test("a voter that may run etcd holds back each entry of ours", () => {
  const member = { ...published, clientUrls: [] };
  expect(check(oldestFeatureVersion, { member })).toThrow(/update or start m2$/);
  expect(check(oldestFeatureVersion, { member, linked: oldestFeatureVersion })).not.toThrow();
  expect(check(oldestFeatureVersion, { member: { ...member, isLearner: true } })).not.toThrow();
});
