/** If this fails, a cluster that only its open connections hold together looks healthy, or a correct rotation raises an alert. */
import { createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { expiringProblems } from "../../../src/diagnosis/certificate-problems.js";
import { renewalMsMax } from "../../../src/server/tls/certificate-files.js";
import { pem } from "../../support/certificates/built-certificates.js";
import { makeAuthority } from "../../support/certificates/certificates.js";
import {
  type FilesPlan,
  issued,
  type MemberFiles,
  memberFiles,
  newCa,
} from "../../support/certificates/member-files.js";
import { listenOnLoopback } from "../../support/network/ports.js";

const [oldCa, nextCa] = [newCa("old"), newCa("next")];
const usual = { own: issued(oldCa), trusted: [oldCa] };

async function twoMembers(first: FilesPlan = usual, second: FilesPlan = usual) {
  const [m1, m2] = [await memberFiles(first), await memberFiles({ ...second, name: "m2" })];
  m1.state.linked = [{ name: m2.name, urls: m2.urls }];
  m2.state.linked = [{ name: m1.name, urls: m1.urls }];
  return [m1, m2] as const;
}

async function problemsOf(members: readonly MemberFiles[]): Promise<readonly string[]> {
  const views = await Promise.all(members.map((member) => member.view()));
  return expiringProblems(views).map(({ text, advice }) => `${text}. ${advice}`);
}

/** After a time in which no trial is reused, and every renewal has ended. */
function laterProblemsOf(members: readonly MemberFiles[]): Promise<readonly string[]> {
  for (const member of members) member.wait(renewalMsMax);
  return problemsOf(members);
}

test("a rotation that has missed a member is reported by both, until that member has its files", async () => {
  const members = await twoMembers();
  const [m1, m2] = members;
  expect(await problemsOf(members)).toEqual([]);
  m1.write("ca.crt", pem([oldCa, nextCa]));
  m1.writePair(issued(nextCa));
  await expect
    .poll(() => laterProblemsOf(members))
    .toEqual([
      expect.stringMatching(
        /^m1 and m2 depend on their open.*From m1 to m2: .*From m2 to m1: .*unknown authority/,
      ),
    ]);
  expect(await m1.metric()).toEqual(['{file="peer.crt",peer="m2"} 1']);
  expect(await m2.metric()).toEqual(['{file="ca.crt",peer="m1"} 1']);
  m2.write("ca.crt", pem([oldCa, nextCa]));
  await expect.poll(() => laterProblemsOf(members)).toEqual([]);
  expect([await m1.metric(), await m2.metric()]).toEqual([[], []]);
});

test("a rotation in three steps is no problem after any file of it", async () => {
  const members = await twoMembers();
  for (const step of [
    (member: MemberFiles) => member.write("ca.crt", pem([oldCa, nextCa])),
    (member: MemberFiles) => member.writePair(issued(nextCa)),
    (member: MemberFiles) => member.write("ca.crt", pem([nextCa])),
  ])
    for (const member of members) {
      step(member);
      expect(await laterProblemsOf(members)).toEqual([]);
    }
  expect(members[0].state.requests).toBeGreaterThan(0);
});

test("why is quiet while the files of one member have only just changed", async () => {
  const members = await twoMembers();
  const [m1, m2] = members;
  // However slow this host is, no renewal of m1 has lasted.
  m1.wait(-3_600_000);
  m1.writePair(issued(nextCa));
  await expect.poll(m2.metric).toHaveLength(1);
  expect(await problemsOf(members)).toEqual([]);
});

test("members that trust only each other's CA are no problem", async () => {
  const members = await twoMembers({ ...usual, trusted: [nextCa] }, { ...usual, own: issued(nextCa) });
  expect(await laterProblemsOf(members)).toEqual([]);
});

test("a renewed certificate whose name the other member does not allow is reported", async () => {
  const members = await twoMembers(usual, { ...usual, flags: ["--peer-cert-allowed-cn=member"] });
  members[0].writePair(issued(oldCa, "renamed"));
  await expect
    .poll(() => laterProblemsOf(members))
    .toEqual([expect.stringContaining("authentication failed")]);
});

test("a certificate that the other member has revoked is reported", async () => {
  using authority = makeAuthority();
  const [first, second] = ["m1", "m2"].map((name) => authority.issue(name, "subjectAltName=IP:127.0.0.1"));
  const crl = authority.revoke([]);
  const [one, other] = [first!, second!].map(({ cert, key }) => ({
    ...usual,
    moreFiles: { "peer.crt": cert, "peer.key": key, "ca.crt": authority.ca, crl },
    flags: ["--peer-crl-file=./crl"],
  }));
  const members = await twoMembers(one, other);
  members[1].write("crl", authority.revoke([first!]));
  await expect.poll(() => laterProblemsOf(members)).toEqual([expect.stringMatching(/serial \w+ revoked/)]);
});

test("a member that is down, or that does not answer, is no problem of certificates", async () => {
  const [m1, m2] = await twoMembers();
  await m2.server.close();
  expect(await laterProblemsOf([m1])).toEqual([]);
  const silent = createServer((socket) => onTestFinished(() => void socket.destroy()));
  const port = await listenOnLoopback(silent);
  onTestFinished(() => void silent.close());
  m1.state.linked = [{ name: "m3", urls: [`https://127.0.0.1:${port}`] }];
  expect(await laterProblemsOf([m1])).toEqual([]);
});

test("only a report causes a handshake, and further ones share it until an own file changes", async () => {
  const [m1] = await twoMembers();
  expect(m1.state.requests).toBe(0);
  for (let reports = 0; reports < 3; reports++) await m1.view();
  expect(m1.state.requests).toBe(1);
  m1.writePair(issued(oldCa));
  await expect.poll(() => m1.view().then(() => m1.state.requests)).toBe(2);
});
