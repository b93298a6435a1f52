/** If this fails, a member looks healthy until its next start fails, or one broken file keeps a CA trusted that should not be. */
import "../../support/vitest/own-modules.js";
import { mkdirSync, renameSync, rmSync, statSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { afterEach, expect, test, vi } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { expiringProblems } from "../../../src/diagnosis/certificate-problems.js";
import { bundleSource } from "../../../src/server/tls/certificate-files.js";
import { ContextFiles } from "../../../src/server/tls/context-files.js";
import { WatchedFiles } from "../../../src/server/tls/file-watch.js";
import { build, ext, keyPem, pem } from "../../support/certificates/built-certificates.js";
import { makeAuthority } from "../../support/certificates/certificates.js";
import { issued, type MemberFiles, memberFiles, newCa } from "../../support/certificates/member-files.js";
import { patienceMs } from "../../support/patience.js";

const [ca, nextCa] = [newCa("ca"), newCa("next")];
const [own, renewed] = [issued(ca), issued(ca)];
const plan = { own, trusted: [ca] };
const hourMs = 3_600_000;

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

async function problemsAt(member: MemberFiles): Promise<readonly string[]> {
  const problems = expiringProblems([await member.view()]);
  return problems.map(({ text, advice }) => `${text}. ${advice}`.replaceAll(`${member.folder}/`, ""));
}

async function connects(from: MemberFiles, to: MemberFiles): Promise<boolean> {
  const channel = await from.dialers.connect(to.urls[0]!, patienceMs).catch(() => undefined);
  channel?.close();
  return channel !== undefined;
}

test.each<[title: string, file: string, reason: string, act: (member: MemberFiles) => void]>([
  [
    "a certificate without its key",
    "peer.crt",
    "does not belong",
    (m) => m.write("peer.crt", pem([renewed])),
  ],
  [
    "a key without its certificate",
    "peer.crt",
    "does not belong",
    (m) => m.write("peer.key", keyPem(renewed)),
  ],
  ["a missing key", "peer.key", "no such file", (m) => rmSync(m.path("peer.key"))],
  ["an empty bundle", "ca.crt", "it is empty", (m) => m.write("ca.crt", "")],
])("%s is reported once it has lasted, until it is repaired", async (_title, file, reason, act) => {
  const member = await memberFiles(plan);
  vi.useFakeTimers({ toFake: ["Date"], now: Date.now() });
  act(member);
  expect([await problemsAt(member), await member.metric()]).toEqual([[], []]);
  member.wait();
  const told = new RegExp(`^m1 cannot use a certificate file: .*${reason}.*next start would fail`);
  await expect.poll(() => problemsAt(member)).toEqual([expect.stringMatching(told)]);
  expect(await member.metric()).toEqual([`{file="${file}",peer=""} 1`]);
  expect(member.logged).toEqual(["cannot use a certificate file"]);
  member.writePair(renewed);
  member.write("ca.crt", pem([ca]));
  await expect.poll(member.metric).toEqual([]);
  expect(await problemsAt(member)).toEqual([]);
});

test.each<[title: string, act: (member: MemberFiles) => void]>([
  ["a changed file", (member) => member.write("peer.crt", pem([renewed]))],
  ["a missing file", (member) => rmSync(member.path("peer.crt"))],
  ["a missing folder", (member) => rmSync(member.folder, { recursive: true })],
])("the first look, an hour later, knows that it has lasted: %s", async (_title, act) => {
  const member = await memberFiles(plan);
  await member.view();
  act(member);
  vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + hourMs });
  await expect.poll(member.metric).toContain('{file="peer.crt",peer=""} 1');
});

test("a link to an old file counts from when it was made", async () => {
  const member = await memberFiles({ ...plan, moreFiles: { "old.crt": Buffer.from("garbage") } });
  const watched = new WatchedFiles([member.path("link")], () => {
    throw new Error("garbage");
  });
  // The times of files are coarse.
  const later = (): number => {
    member.write("clock", "");
    return statSync(member.path("clock")).ctimeMs;
  };
  const oldMs = statSync(member.path("old.crt")).ctimeMs;
  await expect.poll(later).toBeGreaterThan(oldMs + 1);
  symlinkSync("old.crt", member.path("link"));
  await watched.refresh();
  expect(watched.failure!.sinceMs).toBeGreaterThan(oldMs);
});

// Root reads a file whatever its permissions, so another change stands for their loss.
test("a change that shows only in a file's ctime, as one of its permissions does, is noticed", async () => {
  const member = await memberFiles(plan);
  const key = member.path("peer.key");
  utimesSync(key, 1, 1);
  await member.view();
  const { ctimeMs, size } = statSync(key);
  while (statSync(key).ctimeMs === ctimeMs) {
    member.write("peer.key", "x".repeat(size));
    utimesSync(key, 1, 1);
  }
  member.wait(hourMs);
  await expect.poll(() => problemsAt(member)).toEqual([expect.stringContaining("peer.key")]);
});

test("an automatic key is reported if it is damaged, but not if it is gone, because a start then makes a new one", async () => {
  const member = await memberFiles(plan);
  const pair = [member.path("peer.crt"), member.path("peer.key")];
  const options = { pair, trustedCaFile: "", autoTls: true, verifies: false, common: {} };
  const { source } = new ContextFiles(options, silentLogger);
  const failure = async () => (await source())[0]!.failure?.error.message;
  member.write("peer.key", "garbage");
  await expect.poll(failure).toContain("no private key");
  rmSync(member.path("peer.key"));
  await expect.poll(failure).toBeUndefined();
});

test("a separate client pair and a revocation list are reported too", async () => {
  const authority = makeAuthority();
  const moreFiles = { "out.crt": pem([own]), "out.key": keyPem(own), crl: authority.revoke([]) };
  authority.close();
  const flags = [
    "--peer-client-cert-file=./out.crt",
    "--peer-client-key-file=./out.key",
    "--peer-crl-file=./crl",
  ];
  const member = await memberFiles({ ...plan, moreFiles, flags });
  member.write("out.key", keyPem(renewed));
  member.write("crl", "garbage");
  member.wait(hourMs);
  await expect.poll(member.metric).toEqual(['{file="crl",peer=""} 1', '{file="out.crt",peer=""} 1']);
  expect(await problemsAt(member)).toContainEqual(
    expect.stringMatching(/malformed crl. It refuses new conn/),
  );
});

test("a broken bundle does not make the revocation list refuse everybody", async () => {
  const authority = makeAuthority();
  const moreFiles = { crl: authority.revoke([]) };
  authority.close();
  const member = await memberFiles({ ...plan, moreFiles, flags: ["--peer-crl-file=./crl"] });
  member.write("ca.crt", "");
  expect(await connects(await memberFiles(plan), member)).toBe(true);
});

test("Kubernetes' swap of a Secret's links is no problem, and takes effect", async () => {
  const member = await memberFiles(plan);
  for (const [version, pair] of Object.entries({ first: own, second: renewed })) {
    mkdirSync(member.path(version));
    writeFileSync(member.path(`${version}/peer.crt`), pem([pair]));
    writeFileSync(member.path(`${version}/peer.key`), keyPem(pair));
  }
  const link = (name: string, target: string): void => {
    symlinkSync(target, member.path("new"));
    renameSync(member.path("new"), member.path(name));
  };
  link("..data", "first");
  for (const file of ["peer.crt", "peer.key"]) link(file, `..data/${file}`);
  await member.view();
  link("..data", "second");
  rmSync(member.path("first"), { recursive: true });
  member.wait(hourMs);
  await expect.poll(async () => (await member.dialers.ownCertificate())?.raw).toEqual(renewed.der);
  expect(await problemsAt(member)).toEqual([]);
});

test("a file that has never been read is in the log, the report and the metric at once", async () => {
  const member = await memberFiles(plan);
  member.inventory.add(bundleSource(member.path("s3.crt")));
  await expect.poll(() => member.logged).toEqual(["cannot use a certificate file"]);
  expect(await problemsAt(member)).toEqual([expect.stringMatching(/^m1 cannot read a certificate file.*s3/)]);
  expect(await member.metric()).toEqual(['{file="s3.crt",peer=""} 1']);
  member.write("s3.crt", pem([ca]));
  await expect.poll(() => problemsAt(member)).toEqual([]);
});

test("a disk that does not answer yet is no problem of a file", async () => {
  const member = await memberFiles(plan);
  vi.spyOn(WatchedFiles.prototype, "refresh").mockReturnValue(new Promise(() => {}));
  member.inventory.add(bundleSource(member.path("ca.crt")));
  member.wait();
  expect([await problemsAt(member), await member.metric(), member.logged]).toEqual([[], [], []]);
});

test("a new bundle takes effect in both directions, although certificate and key do not match", async () => {
  const member = await memberFiles(plan);
  const old = await memberFiles(plan);
  const next = await memberFiles({ own: issued(nextCa), trusted: [ca] });
  member.write("peer.crt", pem([renewed]));
  member.write("ca.crt", pem([nextCa]));
  const verdicts = () =>
    Promise.all([
      connects(old, member),
      connects(member, old),
      connects(next, member),
      connects(member, next),
    ]);
  await expect.poll(verdicts).toEqual([false, false, true, true]);
});

test("a new pair takes effect, although the bundle is broken", async () => {
  const member = await memberFiles(plan);
  const other = await memberFiles({ own, trusted: [nextCa] });
  member.write("ca.crt", "garbage");
  member.writePair(issued(nextCa));
  await expect
    .poll(() => Promise.all([connects(other, member), connects(member, other)]))
    .toEqual([true, true]);
});

test.each(["peer.key", "ca.crt"])(
  "an intermediate CA leaves the trusted ones at its end, although %s is broken",
  async (file) => {
    const below = build({ name: "below", issuer: ca, extensions: [ext.ca()], days: [-1, 1] });
    const member = await memberFiles({ own, trusted: [ca, below] });
    const other = await memberFiles({ own: issued(below), trusted: [ca] });
    member.write(file, "garbage");
    expect(await connects(other, member)).toBe(true);
    // OpenSSL's clock stays, so only the list of trusted CAs can refuse it.
    vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 48 * hourMs });
    expect(await Promise.all([connects(other, member), connects(member, other)])).toEqual([false, false]);
  },
);
