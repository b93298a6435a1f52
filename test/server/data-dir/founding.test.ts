/** A data directory and the flags. If these fail, a member refuses its own data, or starts with a copy of another's. */
import { describe, expect, test } from "vitest";
import { type Logger, silentLogger } from "../../../src/base/logger.js";
import type { MemberRecord } from "../../../src/core/membership/member-record.js";
import { clusterIdOf, memberIdOf } from "../../../src/member/cluster/ids.js";
import { checkSameMember, checkVersion } from "../../../src/server/data-dir/founding.js";
import { loadConfig } from "../../../src/server/flags/load-config.js";

const token = "etcd-cluster";
const members = ["http://[::1]:2380", "http://[::1]:2381"].map(
  (url, at): MemberRecord => ({
    id: memberIdOf([url], token, undefined),
    name: `m${at + 1}`,
    peerUrls: [url],
    clientUrls: [],
    isLearner: false,
  }),
);
const identity = { memberId: members[0]!.id, clusterId: clusterIdOf(members.map(({ id }) => id)) };

function check(...flags: readonly string[]): Promise<readonly unknown[]> {
  return checkData(members, ...flags);
}

/** Returns the addresses that the log calls unknown to the data. */
async function checkData(
  stored: readonly MemberRecord[],
  ...flags: readonly string[]
): Promise<readonly unknown[]> {
  const loaded = await loadConfig({ args: flags, environment: {}, defaultHost: undefined, extensions: [] });
  if (loaded.kind !== "run") throw new Error(JSON.stringify(loaded));
  const unknown: unknown[] = [];
  const warn: Logger["warn"] = (_caller, _message, fields) => {
    unknown.push(fields?.["only-in-flags"]);
  };
  checkSameMember(identity, stored, loaded.config, { ...silentLogger, warn });
  return unknown.flat();
}

const original = "--initial-cluster=m1=http://[::1]:2380,m2=http://[::1]:2381";
const moved = members.map((member, at) => ({ ...member, peerUrls: [`http://[::2]:${at + 1}`] }));

describe("a member with data starts without a warning", () => {
  test.each([
    ["the flags of the first start", members, [original]],
    ["another spelling of the addresses", members, [original.replaceAll("::1", "0:0:0:0:0:0:0:1")]],
    ["another token", members, [original, "--initial-cluster-token=other"]],
    ["the flags of the first start, after all members have moved", moved, [original]],
    ["the flags of today, after all members have moved", moved, ["--initial-cluster=m1=http://[::2]:1"]],
    [
      "the flags with which it joined",
      moved,
      ["--initial-cluster=a=http://b:1", "--initial-cluster-state=existing"],
    ],
    ["a list that can not be read", members, ["--initial-cluster={{ members }}"]],
  ] as const)("with %s", async (_what, stored, flags) => {
    expect(await checkData(stored, "--name=m1", ...flags)).toEqual([]);
  });
});

test("a list with members that the data do not have gets a warning: the directory may be a wrong one", async () => {
  const other = "http://[::3]:1";
  expect(await check("--name=m1", `--initial-cluster=m1=http://[::1]:2380,m3=${other}`)).toEqual([other]);
});

test("a copy of another member's data is refused: two members with one id could vote twice", async () => {
  const refusal = "is the data directory of member m1";
  await expect(check("--name=m2", original)).rejects.toThrow(refusal);
  const own = "--initial-advertise-peer-urls=http://[::1]:2381";
  await expect(check("--name=m2", original, own)).rejects.toThrow(refusal);
});

test("a member starts with a new name, also if the list has the old one", async () => {
  expect(await check("--name=new", original)).toEqual([]);
  expect(await check("--name=m2", original, "--initial-advertise-peer-urls=http://[::1]:2380")).toEqual([]);
});

test("a program that is older than the version of the cluster does not start", () => {
  for (const version of [undefined, "3.6.0", "3.7.0"]) checkVersion(version, "3.7.0");
  expect(() => checkVersion("3.8.0", "3.7.0")).toThrow(
    "invalid downgrade; server version is lower than determined cluster version",
  );
});
