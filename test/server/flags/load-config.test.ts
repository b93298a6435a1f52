import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { limits } from "../../../src/base/limits.js";
import { fitsPeerFlags } from "../../../src/server/compose.js";
import { urlTexts } from "../../../src/server/flags/urls.js";
import { configOf, load, mistakeOf, warningsOf } from "./loaded.js";

describe("defaults are etcd's", () => {
  test("without any flag", async () => {
    const config = await configOf([]);
    expect(config).toMatchObject({
      name: "default",
      dataDir: "default.etcd",
      walDir: join("default.etcd", "member", "wal"),
      txnOpsMax: 128,
      electionMs: 1_000,
      member: {
        quotaBytes: 2 * 1024 ** 3,
        learnersMax: 1,
        autoCompaction: { mode: "off" },
        requestTimeoutMs: 7_000,
        renewalTimeoutMs: 3_000,
        requestBytesMax: 1_572_864,
        ...{ heartbeatMs: 100, electionTicks: 10, preVote: true, snapshotCount: 10_000 },
      },
      grpc: { keepaliveIntervalMs: 7_200_000 },
      bootstrap: { initialCluster: "default=http://localhost:2380", state: "new", token: "etcd-cluster" },
      log: { level: "info", format: "json", outputs: ["stderr"] },
      http: { gateway: true, corsOrigins: [], hostWhitelist: ["*"] },
    });
    expect(urlTexts(config.advertiseClientUrls)).toEqual(["http://localhost:2379"]);
  });

  test("a member with only a name forms a cluster of one, in a directory of that name", async () => {
    const config = await configOf(["--name=m1", "--initial-advertise-peer-urls=http://127.0.0.1:5"]);
    expect(config.dataDir).toBe("m1.etcd");
    expect(config.bootstrap.initialCluster).toBe("m1=http://127.0.0.1:5");
  });

  test("a restart without --initial-advertise-peer-urls is no move, which could keep a member unready", async () => {
    const fits = async (...flags: string[]) => fitsPeerFlags(await configOf(flags))("http://m1:2380");
    expect(await fits()).toBe(true);
    expect(await fits("--initial-advertise-peer-urls=http://m1:2380")).toBe(true);
    expect(await fits("--initial-advertise-peer-urls=https://m1:2380")).toBe(false);
  });

  test("a member that listens on all interfaces advertises the machine's address", async () => {
    const config = await configOf(["--name=m1", "--listen-peer-urls=http://0.0.0.0:2390"]);
    expect(urlTexts(config.advertisePeerUrls)).toEqual(["http://192.0.2.7:2390"]);
    expect(config.bootstrap.initialCluster).toBe("m1=http://192.0.2.7:2390");
  });

  test("a quota of 0 means the default, a negative quota means no limit", async () => {
    expect((await configOf(["--quota-backend-bytes=-1"])).member.quotaBytes).toBe(-1);
    expect((await configOf(["--quota-backend-bytes=4096"])).member.quotaBytes).toBe(4096);
  });

  test.each([
    "max-concurrent-streams",
    "snapshot-count",
    "snapshot-catchup-entries",
    "watch-progress-notify-interval",
    "warning-unary-request-duration",
    "auth-token-ttl",
  ])("--%s=0 means the default", async (flag) => {
    expect(await configOf([`--${flag}=0`])).toEqual(await configOf([]));
  });

  test("without an interval or a timeout, clients are not pinged; otherwise at most once a second", async () => {
    const never = { keepaliveIntervalMs: Infinity, keepaliveTimeoutMs: Infinity };
    expect((await configOf(["--grpc-keepalive-interval=0"])).grpc).toMatchObject(never);
    expect((await configOf(["--grpc-keepalive-timeout=0s"])).grpc).toMatchObject(never);
    const often = await configOf(["--grpc-keepalive-interval=1ms", "--grpc-keepalive-timeout=1ms"]);
    expect(often.grpc).toMatchObject({ keepaliveIntervalMs: 1_000, keepaliveTimeoutMs: 1 });
  });

  test("the log level is taken in any case, and an empty level or format means the default", async () => {
    expect((await configOf(["--log-level=Error"])).log.level).toBe("error");
    expect((await configOf(["--log-level=", "--log-format="])).log).toMatchObject({
      level: "info",
      format: "json",
    });
  });

  test("the log rotation has etcd's settings in any case; others get a warning", async () => {
    const json = '{"MaxSize": 1, "compress": true, "localtime": true, "maxagee": 3}';
    const flags = ["--enable-log-rotation", "--log-outputs=a.log", `--log-rotation-config-json=${json}`];
    expect((await configOf(flags)).log.rotation).toEqual({
      sizeBytesMax: 1024 * 1024,
      ageDaysMax: 0,
      backupsMax: 0,
      localTime: true,
      compress: true,
    });
    expect(await warningsOf(["--name=m1", "--data-dir=d", ...flags])).toEqual([
      'ignoring an unknown setting of the log rotation {"key":"maxagee"}',
    ]);
  });

  test.each([0, 3, 32])("a bcrypt cost of %d becomes the default, with etcd's warning", async (cost) => {
    const flags = ["--name=m1", "--data-dir=d", `--bcrypt-cost=${cost}`];
    expect((await configOf(flags)).auth.bcryptCost).toBe(10);
    expect(await warningsOf(flags)).toEqual([
      `use default bcrypt cost instead of the invalid given cost {"min-cost":4,"max-cost":31,"default-cost":10,"given-cost":${cost}}`,
    ]);
  });

  test.each([
    [["--auto-compaction-retention=1"], { mode: "periodic", retentionMs: 3_600_000 }],
    [["--auto-compaction-retention=10m"], { mode: "periodic", retentionMs: 600_000 }],
    [
      ["--auto-compaction-mode=revision", "--auto-compaction-retention=1000"],
      { mode: "revision", revisions: 1000 },
    ],
  ])("%j", async (args, expected) => {
    expect((await configOf(args)).member.autoCompaction).toEqual(expected);
  });
});

test("a duration is taken as a number of revisions, as in etcd, with a warning", async () => {
  const flags = [
    "--name=m1",
    "--data-dir=d",
    "--auto-compaction-mode=revision",
    "--auto-compaction-retention=1h",
  ];
  const { autoCompaction } = (await configOf(flags)).member;
  expect(autoCompaction).toEqual({ mode: "revision", revisions: 3_600_000_000_000 });
  expect(await warningsOf(flags)).toEqual([expect.stringContaining("the mode counts revisions")]);
});

test("--v2-deprecation=not-yet starts with a warning, as before etcd 3.7", async () => {
  const warnings = await warningsOf(["--name=m1", "--data-dir=d", "--v2-deprecation=not-yet"]);
  expect(warnings).toEqual([expect.stringContaining("--v2-deprecation is deprecated")]);
});

describe("invalid settings are refused with etcd's messages", () => {
  test.each([
    [
      ["--listen-client-urls=http://127.0.0.1:1"],
      "--advertise-client-urls is required when --listen-client-urls is set explicitly",
    ],
    [
      ["--election-timeout=100"],
      "--election-timeout[100ms] should be at least as 5 times as --heartbeat-interval[100ms]",
    ],
    [
      ["--election-timeout=60000"],
      "--election-timeout[60000ms] is too long, and should be set less than 50000ms",
    ],
    [["--heartbeat-interval=0"], "--heartbeat-interval must be >0 (set to 0ms)"],
    [["--auto-compaction-mode=x"], 'unknown auto-compaction-mode "x"'],
    [["--auto-compaction-retention=abc"], 'error parsing CompactionRetention: time: invalid duration "abc"'],
    [["--logger=capnslog"], "--logger=capnslog is removed in v3.5"],
    [["--log-format=foo"], "unknown log format: foo, supported values json, console"],
    [
      ["--log-level=foo"],
      "unknown log level: foo, supported values debug, info, warn, error, dpanic, panic, fatal",
    ],
    [["--tls-min-version=1"], 'unexpected TLS version "1" (must be one of: TLS1.2, TLS1.3)'],
    [
      ["--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2"],
      "min version (TLS1.3) is greater than max version (TLS1.2)",
    ],
    [
      ["--discovery-fallback=proxy"],
      'v2 proxy is deprecated, and --discovery-fallback can\'t be configured as "proxy"',
    ],
    [["--compact-hash-check-time=0s"], "--compact-hash-check-time must be >0 (set to 0s)"],
    [
      ["--enable-log-rotation", "--log-outputs=a.log", '--log-rotation-config-json={"compress": "gzip"}'],
      "invalid log rotation config: compress is not true or false",
    ],
    [["--log-outputs=default,a.log"], 'multi logoutput for "default" is not supported yet'],
    [
      ["--listen-metrics-urls=https://localhost:1"],
      "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url",
    ],
    [["foo"], '"foo" is not a valid flag, and no command: these are "gateway" and "grpc-proxy"'],
    [["--config-file=/nonexistent"], "open /nonexistent: no such file or directory"],
    [
      ["--discovery-srv=a.example", "--initial-cluster=m1=http://localhost:1"],
      'multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", "discovery-endpoints" or "discovery-srv"',
    ],
  ])("%j", async (args, message) => {
    expect(await mistakeOf(args)).toBe(message);
  });

  test("a member with unsupported discovery flags does not form a cluster alone", async () => {
    expect(await mistakeOf(["--discovery=http://x/1"])).toContain("not supported");
    const half = "both --discovery-token and --discovery-endpoints must be set";
    expect(await mistakeOf(["--discovery-endpoints=a:1"])).toContain(half);
    expect(await mistakeOf(["--discovery-token=t"])).toContain(half);
  });
});

describe("the environment", () => {
  test("sets flags that are not on the command line", async () => {
    const config = await configOf(["--name=flag"], { ETCD_PRE_VOTE: "false", ETCD_WAL_DIR: "" });
    expect(config.member.preVote).toBe(false);
  });

  test.each(["env", "flag", ""])(
    "must not set a flag of the command line again: ETCD_NAME=%j",
    async (text) => {
      expect(await load(["--name=flag"], { ETCD_NAME: text, ETCD_PRE_VOTE: "x" })).toEqual({
        kind: "shadowedVariable",
        variable: "ETCD_NAME",
      });
    },
  );

  test("keeps the CR of a Windows line end as etcd does, with a warning", async () => {
    const environment = { ETCD_INITIAL_CLUSTER_TOKEN: "shop\r" };
    expect((await configOf([], environment)).bootstrap.token).toBe("shop\r");
    expect(await warningsOf([], environment)).toContainEqual(
      expect.stringMatching(/ends with a carriage return.*ETCD_INITIAL_CLUSTER_TOKEN/),
    );
  });

  test.each(["ETCD_SNAPSHOT_COUNT", "ETCD_AUTO_COMPACTION_RETENTION"])(
    "names the CR that makes %s invalid",
    async (name) => {
      const loaded = await load([], { [name]: "5\r" });
      expect(loaded.kind).toBe("invalid");
      expect(JSON.stringify(loaded)).toContain("ends with a carriage return");
    },
  );

  test("a misspelt variable logs a warning without its value", async () => {
    const warnings = await warningsOf(["--name=m1", "--data-dir=d"], { ETCD_NAMME: "secret", OTHER: "x" });
    expect(warnings).toEqual(['unrecognized environment variable {"environment-variable":"ETCD_NAMME"}']);
  });

  test("an invalid value fails with the name of its variable", async () => {
    expect(await mistakeOf([], { ETCD_ELECTION_TIMEOUT: "x" })).toBe(
      'invalid value "x" for ETCD_ELECTION_TIMEOUT: parse error',
    );
  });
});

test("a flag without effect is accepted with a warning that gives the reason", async () => {
  const warnings = await warningsOf(["--name=m1", "--data-dir=d", "--backend-batch-limit=5"]);
  expect(warnings).toHaveLength(1);
  expect(warnings[0]).toContain("--backend-batch-limit");
  expect(warnings[0]).toContain("LevelDB");
});

test("a request can not be larger than members can send each other, and a warning says so", async () => {
  const args = ["--name=m1", "--data-dir=d", "--max-request-bytes=1000000000"];
  const { member } = await configOf(args);
  expect(member.requestBytesMax).toBe(limits.proposalBytesMax);
  expect(await warningsOf(args)).toEqual([expect.stringContaining("--max-request-bytes is larger than")]);
});

test("a flag that etcd has deprecated logs etcd's own message, which scripts may search for", async () => {
  const warnings = await warningsOf(["--name=m1", "--data-dir=d", "--max-snapshots=10"]);
  expect(warnings[0]).toMatch(/^--max-snapshots is deprecated in 3\.6 and will be decommissioned in 3\.8\. /);
});

test("help and version are recognised among other flags", async () => {
  expect(await load(["--name=m1", "--version"])).toEqual({ kind: "version" });
  expect(await load(["--help"])).toEqual({ kind: "help" });
  expect(await load(["--nope"])).toEqual({
    kind: "usageError",
    message: "flag provided but not defined: -nope",
  });
});

test.each(["client", "peer"])(
  "an allowed host name of a %s that admits nobody logs a warning",
  async (side) => {
    const useless = [".shop.test", "db:2379", "https://db", "10.0.0.0/8"];
    const names = ["db", "db.shop.test.", "*.shop.test", "10.0.0.1", "[::1]", ...useless];
    const warnings = await warningsOf([`--${side}-cert-allowed-hostname=${names.join()}`]);
    expect(warnings.flatMap((text) => /admits nobody.*"name":"(.*?)"/.exec(text)?.[1] ?? [])).toEqual(
      useless,
    );
  },
);

// U+DCE9 stands for the byte 0xe9 on the command line and in the environment.
test("a value in which Node.js has replaced bytes gets a warning that does not show it", async () => {
  const warnings = (
    await warningsOf(["--data-dir=caf\ufffd"], { ETCD_DISCOVERY_USER: "u:caf\ufffd" })
  ).join();
  expect(warnings).toMatch(/not UTF-8.*--data-dir.*not UTF-8.*--discovery-user/);
  expect(warnings).not.toContain("caf");
});
