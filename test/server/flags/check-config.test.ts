import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { checkConfig } from "../../../src/server/check/check-config.js";
import { extensions } from "../../../src/server/extensions.js";
import { makeAgeKey } from "../../support/certificates/age-keys.js";
import { build, ext, keyPem, loopback, pem } from "../../support/certificates/built-certificates.js";
import { listenOnLoopback } from "../../support/network/ports.js";
import { runToEnd } from "../../support/processes/child-process.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { tempDirForAllTests } from "../../support/vitest/fixtures.js";
import { configOf } from "./loaded.js";

type Variables = Readonly<Record<string, string>>;

const at = (text: string): string => text.replaceAll("./", `${temp.path}/`);

const temp = tempDirForAllTests("check-config");
beforeAll(async () => {
  const ca = build({ name: "ca", extensions: [ext.ca()] });
  const oldCa = build({ name: "old", extensions: [ext.ca()], days: [-9, -1] });
  const write = (name: string, content: Buffer | string) => writeFileSync(join(temp.path, name), content);
  for (const [name, days] of Object.entries({ now: [-1, 9], early: [0.1, 9], late: [-9, -1] } as const)) {
    const own = build({ name, issuer: ca, extensions: [ext.names(loopback)], days });
    write(`${name}.crt`, pem([own]));
    write(`${name}.key`, keyPem(own));
  }
  write("rotating.crt", pem([oldCa, ca]));
  write("old.crt", pem([oldCa]));
  write("password", "hunter2\n");
  write("good.yml", at("name: m1\ndata-dir: ./new/data\n"));
  write("typo.yml", at("data-dir: ./new/data\nsnapshot-cuont: 5\n"));
  write("broken.yml", 'standby-user: "root:hunter2" x\n');
  write("number.yml", "discovery-password: 0123\n");
  mkdirSync(at("./used/member"), { recursive: true });
  mkdirSync(at("./etcd/member/snap"), { recursive: true });
  write("etcd/member/snap/db", "");
  await makeAgeKey(temp.path, "age");
});

/** "./" stands for the folder of the files. */
const healthy: Variables = {
  ETCD_NAME: "m1",
  ETCD_DATA_DIR: "./new/data",
  ETCD_LISTEN_CLIENT_URLS: "https://127.0.0.1:2379",
  ETCD_ADVERTISE_CLIENT_URLS: "https://m1.invalid:2379",
  ETCD_CERT_FILE: "./now.crt",
  ETCD_KEY_FILE: "./now.key",
  ETCD_TRUSTED_CA_FILE: "./rotating.crt",
  ETCD_ROOT_PASSWORD_FILE: "./password",
  ETCD_BACKUP_DIR: "./new/backups",
  ETCD_BACKUP_RECIPIENTS_FILE: "./age.pub",
  ETCD_AUDIT_LOG: "./new/data/audit.log",
};

const placed = (variables: Variables): Variables =>
  Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, at(value)]));

function problemsOf(variables: Variables, args: readonly string[] = []): Promise<readonly string[]> {
  return checkConfig({
    args: args.map(at),
    environment: placed(variables),
    defaultHost: undefined,
    extensions,
  });
}

describe("a check passes what works", () => {
  test.each<Variables>([
    { ETCD_SERVICE_HOST: "10.0.0.1", ETCD_PORT: "tcp://10.0.0.1:2379", ETCD_PORT_2379_TCP_ADDR: "10.0.0.1" },
    { ETCD_CLIENT_SERVICE_PORT_CLIENT: "2379", ETCD_UNSUPPORTED_ARCH: "arm64", ETCD_ENABLE_V2: "false" },
    { NODE_OPTIONS: "", AWS_REGION: "eu", DAEMON_ARGS: "", RESTART_ON_UPGRADE: "yes", NAME: "m1" },
    { LOG_LEVEL: "debug", DATA_DIR: "/srv", ETCDCTL_CERT: "c", EC2_NAME: "x", ETCD_MAX_WALS: "5" },
    { ELECTION_TIMEOUT: "2000", ETCD_ELECTION_TIMEOUT: "2000" },
    { ETCD_DATA_DIR: "./used", ETCD_AUDIT_LOG: "", ETCD_INITIAL_CLUSTER: "gone=http://10.0.0.1:2380" },
    { ETCD_INITIAL_CLUSTER: "m1=http://127.0.0.1:2380", ETCD_LISTEN_PEER_URLS: "http://0.0.0.0:2380" },
    { ETCD_STANDBY_OF: "./primary", ETCD_BACKUP_IDENTITY_FILE: "./age.key" },
  ])("%j", async (more) => {
    expect(await problemsOf({ ...healthy, ...more })).toEqual([]);
  });

  test("a configuration file, beside the variables of Debian's unit", async () => {
    const unit = { ETCD_NAME: "host", ETCD_DATA_DIR: "/var/lib/quorate" };
    expect(await problemsOf(unit, ["--config-file=./good.yml"])).toEqual([]);
  });
});

describe("a check names each mistake in one line", () => {
  test.each<[Variables, RegExp]>([
    [{ ETCD_QOUTA_BACKEND_BYTES: "1" }, /ETCD_QOUTA_BACKEND_BYTES; did you mean ETCD_QUOTA_BACKEND_BYTES\?/],
    [{ ECTD_QUOTA_BACKEND_BYTES: "1" }, /did you mean ETCD_QUOTA_BACKEND_BYTES/],
    [{ etcd_quota_backend_bytes: "1" }, /did you mean ETCD_QUOTA_BACKEND_BYTES/],
    [{ QUOTA_BACKEND_BYTES: "1" }, /did you mean ETCD_QUOTA_BACKEND_BYTES/],
    [{ ETCD_EXPERIMENTAL_MAX_LEARNERS: "2" }, /did you mean ETCD_MAX_LEARNERS/],
    [{ ETCD_PORT: "2379" }, /no member reads the variable ETCD_PORT/],
    [{ ETCD_QUOTA_BACKEND_BYTES: "1 # more" }, /invalid value "1 # more" for ETCD_QUOTA_BACKEND_BYTES/],
    [{ ETCD_ELECTION_TIMEOUT: "200" }, /should be at least as 5 times/],
    [
      { ETCD_CERT_FILE: "./early.crt", ETCD_KEY_FILE: "./early.key" },
      /not valid before 2\S+Z, .* says 2\S+Z/,
    ],
    [{ ETCD_STANDBY_CERT_FILE: "./late.crt", ETCD_STANDBY_KEY_FILE: "./late.key" }, /standby.* expired at 2/],
    [{ ETCD_KEY_FILE: "./late.key" }, /--cert-file: .*match/],
    [{ ETCD_KEY_FILE: "" }, /--key-file\) must be provided/],
    [{ ETCD_TRUSTED_CA_FILE: "./old.crt" }, /old.crt has no valid CA/],
    [{ ETCD_PEER_CRL_FILE: "./none" }, /--peer-crl-file: .*no such file/],
    [{ ETCD_ROOT_PASSWORD_FILE: "./none" }, /--root-password-file: .*no such file/],
    [{ ETCD_BACKUP_RECIPIENTS_FILE: "./none" }, /none/],
    [{ ETCD_BACKUP_IDENTITY_FILE: "./age.pub" }, /age.pub/],
    [{ ETCD_BACKUP_DIR: "s3:/bucket" }, /--backup-dir looks mistyped/],
    [{ ETCD_AUTH_TOKEN: "jwt,sign-method=ES256,priv-key=./none" }, /cannot use priv-key/],
    [{ ETCD_LISTEN_METRICS_URLS: "http://192.0.2.1:2381" }, /does not have the address 192.0.2.1/],
    [{ ETCD_DNS_LISTEN: "192.0.2.1:53" }, /--dns-listen: this host does not have/],
    [{ ETCD_WAL_DIR: "./password/wal" }, /--wal-dir: .*password is not a directory/],
    [{ ETCD_AUDIT_LOG: "./none/audit.log" }, /--audit-log: .*no such file/],
    [{ ETCD_LOG_OUTPUTS: "./none/log" }, /--log-outputs: .*no such file/],
    [{ ETCD_DATA_DIR: "./etcd", ETCD_AUDIT_LOG: "" }, /has data of etcd itself/],
    [{ ETCD_INITIAL_CLUSTER: "m2=http://10.0.0.1:2380" }, /couldn't find local name "m1"/],
    [{ ETCD_INITIAL_CLUSTER_STATE: "auto", ETCD_INITIAL_CLUSTER: "m1=10.0.0.1" }, /10.0.0.1/],
  ])("%j", async (more, problem) => {
    expect(await problemsOf({ ...healthy, ...more })).toEqual([expect.stringMatching(problem)]);
  });

  test("an unknown key of a configuration file", async () => {
    expect(await problemsOf({}, ["--config-file=./typo.yml"])).toEqual([
      "no member reads the key snapshot-cuont of the configuration file; did you mean snapshot-count?",
    ]);
  });

  test.each(["broken", "number"])("without the password in %s.yml", async (name) => {
    const problems = await problemsOf({}, [`--config-file=./${name}.yml`]);
    expect(problems).toEqual([expect.not.stringMatching(/hunter2|0123/)]);
  });
});

describe("the program", () => {
  const run = (args: readonly string[], variables: Variables) =>
    runToEnd(requireOurBinary().path, args, { env: placed(variables) });

  test("exits with status 0 beside a port that is in use, and creates nothing", async () => {
    const busy = createServer();
    const port = await listenOnLoopback(busy);
    onTestFinished(() => void busy.close());
    const url = `https://127.0.0.1:${port}`;
    const result = await run(["--check-config"], { ...healthy, ETCD_LISTEN_CLIENT_URLS: url });
    expect(result).toMatchObject({ code: 0, stdout: "The configuration is valid.", stderr: "" });
    expect(readdirSync(temp.path)).not.toContain("new");
  });

  test("prints all problems, and exits with status 1", async () => {
    const mistakes = { ETCD_NAEM: "x", ETCD_PRE_VOTE: "ja", ETCD_MAX_WALS: "x", ETCD_KEY_FILE: "./none" };
    const { code, stderr } = await run(["--check-config", "--name=m1"], { ...healthy, ...mistakes });
    expect([code, stderr.trimEnd().split("\n").length]).toEqual([1, 5]);
  });

  test("reports a wrong flag without the usage text", async () => {
    expect(await run(["--nmae", "m1", "--check-config"], {})).toMatchObject({
      code: 1,
      stderr: "flag provided but not defined: -nmae. Did you mean --name?",
    });
  });

  test("starts in spite of a variable ETCD_CHECK_CONFIG, which a check reports", async () => {
    expect((await configOf([], { ETCD_CHECK_CONFIG: "true" })).name).toBe("default");
    expect(await problemsOf({ ...healthy, ETCD_CHECK_CONFIG: "true" })).toHaveLength(1);
  });
});
