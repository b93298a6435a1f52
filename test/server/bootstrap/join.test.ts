/** If these fail, a new member ends at its start because a member that lags does not know it yet, or joins with wrong flags. */
import { expect, test } from "vitest";
import type { MemberRecord } from "../../../src/core/membership/member-record.js";
import type { MemberIdentity } from "../../../src/member/settings.js";
import { joinCluster } from "../../../src/server/bootstrap/join.js";
import { parseServerUrls } from "../../../src/server/flags/urls.js";

const urls: readonly string[] = ["http://10.0.0.1:2380", "http://10.0.0.2:2380", "http://10.0.0.3:2380"];
const [m1, m2, q] = urls.map(
  (url, at): MemberRecord => ({
    id: BigInt(at + 1),
    peerUrls: [url],
    isLearner: at === 2,
    name: at === 2 ? "" : `m${at + 1}`,
    clientUrls: at === 2 ? [] : [`http://10.0.0.${at + 1}:2379`],
  }),
) as [MemberRecord, MemberRecord, MemberRecord];

/** The new member `q` asks m1, and then m2. Each answers with the members that it knows; undefined: it is not there. */
function join(...known: readonly (readonly MemberRecord[] | undefined)[]): Promise<MemberIdentity> {
  const cluster = new Map(["m1", "m2", "q"].map((name, at) => [name, parseServerUrls([urls[at]!])]));
  return joinCluster("q", cluster, {
    ask: async (url) => {
      const members = known[urls.indexOf(url)];
      if (members === undefined) throw new Error("no answer");
      return {
        clusterId: 9n,
        clusterVersion: undefined,
        release: "3.7.0",
        isSettled: true,
        switchedTo: "",
        backups: undefined,
        members,
      };
    },
    resolveHost: async (host) => {
      if (host === "10.0.0.2") throw new Error("the host of m2 has left DNS");
      return [host === "q.test" ? "10.0.0.3" : host];
    },
  });
}

const joined = { clusterId: 9n, memberId: 3n };

test("a new member joins although the first member does not know it yet", async () => {
  expect(await join([m1, m2], [m1, m2, q])).toEqual(joined);
});

test("a member that was replaced joins although the first member still knows the one before it", async () => {
  const before = { ...q, id: 4n, clientUrls: ["http://10.0.0.3:2379"] };
  expect(await join([m1, m2, before], [m1, m2, q])).toEqual(joined);
});

test("a new member joins through any member that is there", async () => {
  expect(await join(undefined, [m1, m2, q])).toEqual(joined);
  await expect(join(undefined, undefined)).rejects.toThrow("cannot fetch cluster info from peer urls");
});

test("only the hosts of URLs that differ are resolved", async () => {
  expect(await join([{ ...q, peerUrls: ["http://q.test:2380"] }, m2, m1])).toEqual(joined);
});

test("a member that nobody has added does not join", async () => {
  await expect(join([m1, m2], [m1, m2])).rejects.toThrow("member count is unequal");
  await expect(join([m1, m2], undefined)).rejects.toThrow("member count is unequal");
});
