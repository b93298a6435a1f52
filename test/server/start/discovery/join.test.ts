/** If these fail, a new member exits because of a host that it does not need, or joins with wrong flags. */
import { expect, test } from "vitest";
import type { MemberRecord } from "../../../../src/core/membership/member-record.js";
import type { ClusterDirectory } from "../../../../src/core/ports/peer-rpcs.js";
import { parseServerUrls } from "../../../../src/server/flags/urls.js";
import { matchMembers } from "../../../../src/server/start/discovery/join.js";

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

function match(...members: readonly MemberRecord[]) {
  const cluster = new Map(["m1", "m2", "q"].map((name, at) => [name, parseServerUrls([urls[at]!])]));
  return matchMembers("q", cluster, { clusterId: 9n, members } as ClusterDirectory, async (host) => {
    if (host === "10.0.0.2") throw new Error("the host of m2 has left DNS");
    return [host === "q.test" ? "10.0.0.3" : host];
  });
}

test("only the hosts of URLs that differ are resolved", async () => {
  expect(await match({ ...q, peerUrls: ["http://q.test:2380"] }, m2, m1)).toMatchObject({ id: 3n });
});

test("a member that nobody has added does not join", async () => {
  expect(await match(m1, m2)).toContain("member count is unequal");
  expect(await match(m1, m2, { ...q, peerUrls: ["http://10.0.0.4:2380"] })).toContain("no match found");
});
