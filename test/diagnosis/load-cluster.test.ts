/** If this fails, `why` at a healthy member says that "this process" is a copy and must be stopped, and hides all other problems. */
import { expect, test } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { ClusterReader } from "../../src/diagnosis/load-cluster.js";
import { problemsOf } from "../../src/diagnosis/problems.js";
import { Member, ResponseHeader, StatusResponse } from "../../src/gen/etcdserver.js";

/** The copy ran while m3 was down, so the member list has its client URL. */
const urls = ["http://m1:2379", "http://m2:2379", "http://copy:2379"];
const members = urls.map((url, at) =>
  newMessage(Member, { ID: BigInt(at + 1), name: `m${at + 1}`, clientURLs: [url] }),
);
const twin = { $case: "twin", value: { member: "3", text: "This process has a copy", advice: "" } } as const;

async function whyAt(endpoint: string): Promise<string> {
  const clientOf = ([url]: readonly string[]) => {
    const memberId = BigInt(urls.indexOf(url!) + 1);
    const header = newMessage(ResponseHeader, { clusterId: 1n, memberId });
    const troubles = memberId === 3n ? [{ kind: twin }] : [];
    return {
      maintenance: { status: async () => newMessage(StatusResponse, { header, leader: 1n, troubles }) },
      cluster: { memberList: async () => ({ members }) },
      load: { member: async () => undefined },
    } as never;
  };
  const view = await new ClusterReader([endpoint], clientOf).read(new AbortController().signal);
  return problemsOf(view)
    .map(({ text }) => text)
    .join("\n");
}

test("a copy of a member speaks only where it is asked", async () => {
  expect(await whyAt(urls[2]!)).toBe(twin.value.text);
  const atMember = await whyAt(urls[0]!);
  expect(atMember).not.toContain(twin.value.text);
  expect(atMember).toContain("No further member may fail");
});
