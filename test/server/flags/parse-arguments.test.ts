import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { applyArguments, goFlag, UsageError } from "../../../src/base/flags/arguments.js";
import { extensions } from "../../../src/server/extensions.js";
import { FlagTable } from "../../../src/server/flags/flag-table.js";
import { readArguments } from "../../../src/server/flags/load-config.js";
import { MemberSettings } from "../../../src/server/flags/member-settings.js";
import { etcdFlagNames } from "./etcd-flag-names.js";

const table = new FlagTable(extensions);

const apply = (...args: readonly string[]) =>
  applyArguments(goFlag, table.flags, args, new MemberSettings(table));
const parsed = (...args: readonly string[]) => apply(...args).flags;

function usageErrorOf(...args: readonly string[]): string {
  try {
    parsed(...args);
  } catch (error) {
    if (error instanceof UsageError) return error.message;
    throw error;
  }
  throw new Error("no error");
}

describe("a script written for etcd works with the same command line", () => {
  test("our help text lists every flag of etcd's help text in the same order", () => {
    const shown = table.groups.flatMap((group) => group.flags).map((spec) => spec.name);
    expect(shown.filter((name) => !table.notInEtcd.has(name))).toEqual(etcdFlagNames);
  });

  test.each(etcdFlagNames.map((name) => [name]))("--%s accepts its own default in both forms", (name) => {
    const spec = new MemberSettings(table).spec(name);
    expect(parsed(`--${name}=${spec.defaultText}`).isGiven(name)).toBe(true);
    if (spec.kind !== "bool") expect(parsed(`-${name}`, spec.defaultText).isGiven(name)).toBe(true);
  });

  test("--flag=value, --flag value and -flag mean the same", () => {
    for (const args of [["--name=m1"], ["--name", "m1"], ["-name=m1"], ["-name", "m1"]]) {
      expect(parsed(...args).text("name")).toBe("m1");
    }
  });

  test("a value may contain an equals sign or be empty", () => {
    expect(parsed("--initial-cluster=a=http://127.0.0.1:1").text("initial-cluster")).toBe(
      "a=http://127.0.0.1:1",
    );
    expect(parsed("--wal-dir=").text("wal-dir")).toBe("");
  });

  test("a boolean without a value is true and does not consume the next word", () => {
    const values = parsed("--pre-vote=false", "--force-new-cluster", "--name", "m1");
    expect(values.bool("pre-vote")).toBe(false);
    expect(values.bool("force-new-cluster")).toBe(true);
    expect(values.text("name")).toBe("m1");
  });

  test("the last of equal flags wins", () => {
    expect(parsed("--name=a", "--heartbeat-interval=50", "--name=b").text("name")).toBe("b");
  });

  test("flags of etcd 2 are accepted with or without a value", () => {
    expect(parsed("--snapshot=true", "--vv", "--name=m1").text("name")).toBe("m1");
  });

  test("--help stops parsing, so that later mistakes do not matter", () => {
    expect(readArguments(["--name=a", "-h", "--nonsense"], new MemberSettings(table))).toBe("help");
  });

  test("the first word that is not a flag ends the flags", () => {
    expect(apply("--name=a", "rest", "--name=b").positional).toEqual(["rest", "--name=b"]);
    expect(apply("--", "--name=b").positional).toEqual(["--name=b"]);
  });
});

describe("mistakes are reported with etcd's messages", () => {
  test.each([
    [["--nope"], "flag provided but not defined: -nope"],
    [["--nmae=m1"], "flag provided but not defined: -nmae\nDid you mean --name?"],
    [["--nope=1"], "flag provided but not defined: -nope"],
    [
      ["--experimental-initial-corrupt-check=true"],
      "flag provided but not defined: -experimental-initial-corrupt-check",
    ],
    [["--client-cert-allowed-cn=a"], expect.stringMatching(/^flag provided but not defined/)],
    [["---x"], "bad flag syntax: ---x"],
    [["--=x"], "bad flag syntax: --=x"],
    [["--heartbeat-interval"], "flag needs an argument: -heartbeat-interval"],
    [["--heartbeat-interval=abc"], 'invalid value "abc" for flag -heartbeat-interval: parse error'],
    [["--bcrypt-cost=-1"], 'invalid value "-1" for flag -bcrypt-cost: parse error'],
    [
      ["--max-txn-ops=18446744073709551616"],
      'invalid value "18446744073709551616" for flag -max-txn-ops: value out of range',
    ],
    [["--quota-backend-bytes=1.5"], 'invalid value "1.5" for flag -quota-backend-bytes: parse error'],
    [["--grpc-keepalive-min-time=5"], 'invalid value "5" for flag -grpc-keepalive-min-time: parse error'],
    [["--pre-vote=maybe"], 'invalid boolean value "maybe" for -pre-vote: parse error'],
    [["--initial-cluster-state=foo"], 'invalid value "foo" for flag -initial-cluster-state: invalid value'],
    [
      ["--feature-gates=Foo=true"],
      'invalid value "Foo=true" for flag -feature-gates: unrecognized feature gate: Foo',
    ],
    [
      ["--listen-peer-urls=ftp://x"],
      'invalid value "ftp://x" for flag -listen-peer-urls: URL scheme must be http, https, unix, or unixs: ftp://x',
    ],
  ])("%j", (args, message) => {
    expect(usageErrorOf(...args)).toEqual(message);
  });

  test("no command line causes any error other than a usage error", async () => {
    const word = fc.oneof(
      fc.string(),
      fc.constantFrom(...etcdFlagNames).map((name) => `--${name}`),
      fc.tuple(fc.constantFrom(...etcdFlagNames), fc.string()).map(([name, text]) => `--${name}=${text}`),
    );
    await fc.assert(
      fc.property(fc.array(word, { maxLength: 6 }), (args) => {
        try {
          apply(...args);
        } catch (error) {
          expect(error).toBeInstanceOf(UsageError);
        }
      }),
    );
  });
});
