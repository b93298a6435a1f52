/** The files with variables: those of a member, of a client, and of the bucket. */
import { isIP } from "node:net";
import { posix, resolve } from "node:path";
import { shell } from "../../base/text/printed-text.js";
import { identityVariable } from "../commands/backups/restore-flags.js";
import { badArguments } from "../failure.js";
import type { CliHost } from "../host.js";
import type { Draft } from "./draft.js";
import { readEnvFile } from "./env-file.js";
import { bucketOf, endpointsOf, type Host, type Plan, urlOf } from "./plan.js";

/** Where a member finds the files of its folder. */
export const installedFolder = "/etc/quorate";
/** systemd creates it for the member's user before each start. */
export const stateDirectory = "/var/lib/quorate";
export const recipientsFile = "backup-recipients.txt";
/** One secret on each line, the newest first. FleetLock is open while the directory has this file. */
export const fleetLockSecretsFile = "fleetlock-secrets.txt";
export const fleetLockVariables = {
  urls: "ETCD_LISTEN_FLEETLOCK_URLS",
  secrets: "ETCD_FLEETLOCK_SECRET_FILE",
} as const;
/** The revocation lists of both CAs. */
export const revocationFile = "revoked.crl";

export function settingIn(text: string, variable: string): string | undefined {
  return readEnvFile(text).variables.get(variable);
}

export function addMemberSettings(draft: Draft, path: string, host: Host, plan: Plan): void {
  // A member can listen only on an address.
  const isName = isIP(host.address) === 0 && host.address !== "localhost";
  const listening = isName ? { ...host, address: "0.0.0.0" } : host;
  const members = `ETCD_INITIAL_CLUSTER=${plan.hosts.map((one) => `${one.name}=${urlOf(one, "peer")}`).join()}`;
  const backups = `ETCD_BACKUP_DIR=${plan.backups}
ETCD_BACKUP_RECIPIENTS_FILE=${installedFolder}/${recipientsFile}
`;
  draft.add(
    path,
    `# Each variable stands for a flag of "quorate server". members.env ${plan.isCompose ? "overrides" : "and /etc/default/quorate override"} them.
ETCD_NAME=${host.name}
${members}
ETCD_INITIAL_CLUSTER_STATE=auto
ETCD_LISTEN_CLIENT_URLS=${urlOf(listening, "client")}
ETCD_ADVERTISE_CLIENT_URLS=${urlOf(host, "client")}
ETCD_LISTEN_PEER_URLS=${urlOf(listening, "peer")}
ETCD_INITIAL_ADVERTISE_PEER_URLS=${urlOf(host, "peer")}
ETCD_LISTEN_METRICS_URLS=${urlOf(listening, "metrics")}
ETCD_CERT_FILE=${installedFolder}/server.crt
ETCD_KEY_FILE=${installedFolder}/server.key
ETCD_TRUSTED_CA_FILE=${installedFolder}/ca.crt
ETCD_CLIENT_CERT_AUTH=true
ETCD_PEER_CERT_FILE=${installedFolder}/peer.crt
ETCD_PEER_KEY_FILE=${installedFolder}/peer.key
ETCD_PEER_TRUSTED_CA_FILE=${installedFolder}/peer-ca.crt
ETCD_PEER_CLIENT_CERT_AUTH=true
ETCD_ROOT_PASSWORD_FILE=${installedFolder}/root-password
ETCD_AUTO_COMPACTION_RETENTION=1h
ETCD_ENABLE_DASHBOARD=true
`,
  );
  for (const variable of ["ETCD_CLIENT_CRL_FILE", "ETCD_PEER_CRL_FILE"])
    appendUnless(draft, path, variable, `${variable}=${installedFolder}/${revocationFile}\n`);
  if (plan.backups !== undefined) appendUnless(draft, path, "ETCD_BACKUP_DIR", backups);
  // 0.7.0 has written it, and with it an HTTP proxy lends its certificate's name. The operator's own is in members.env.
  replaceLine(draft, path, (line) => line.trim() === "ETCD_JSON_CERT_AUTH=true", []);
  keepCurrent(draft, path, members);
  setFleetLock(draft, path, listening);
}

/** An older release does not know these settings, so they go with the secrets. */
function setFleetLock(draft: Draft, path: string, listening: Host): void {
  const { urls, secrets } = fleetLockVariables;
  const file = `${installedFolder}/${fleetLockSecretsFile}`;
  if (draft.has(fleetLockSecretsFile)) {
    setSetting(draft, path, secrets, file);
    setSetting(draft, path, urls, urlOf(listening, "fleetLock"));
  } else if (settingIn(draft.read(path).bytes.toString(), secrets) === file)
    replaceLine(draft, path, (line) => [urls, secrets].some((name) => line.startsWith(`${name}=`)), []);
}

/** The log shares the disk with the data, so it is smaller than by default. */
export function auditSettings(directory: string): string {
  return `# The audit log tells "quorate history" who changed a key. It takes up to 250 MiB on each host.
ETCD_AUDIT_LOG=${directory}/audit.log
ETCD_AUDIT_LOG_FILE_BYTES=${50 * 2 ** 20}
ETCD_AUDIT_LOG_KEEP=4
`;
}

/** Writes a file for a shell to source. `pair` is the path of certificate and key from there, without the ending. */
export function addClientSettings(draft: Draft, path: string, plan: Plan, pair: string): void {
  const endpoints = `export ETCDCTL_ENDPOINTS='${endpointsOf(plan).join()}'`;
  const trust = (file: string): string => `export ETCDCTL_CACERT="\${quorate_file%/*}/${file}"`;
  // The copy beside the certificate has both CAs during a rotation, and the original only the new one.
  const bundle = trust(posix.join(posix.dirname(pair), "ca.crt"));
  draft.add(
    path,
    `# Source this file. With bash, it also works in a copy of its folder.
quorate_file=${shell`${resolve(draft.pathOf(path))}`}
quorate_file=$(readlink -f "\${BASH_SOURCE:-$quorate_file}")
${endpoints}
${bundle}
export ETCDCTL_CERT="\${quorate_file%/*}/${pair}.crt"
export ETCDCTL_KEY="\${quorate_file%/*}/${pair}.key"
`,
  );
  keepCurrent(draft, path, endpoints);
  // 0.6.0 has named the original.
  replaceLine(draft, path, (line) => line === trust("ca.crt"), [bundle]);
}

/** Writes admin.env: the settings of a client, and what reads the backups. The cluster itself says where they are. */
export function addAdminSettings(
  draft: Draft,
  plan: Plan,
  { pair, backupKeyFile }: { readonly pair: string; readonly backupKeyFile: string },
): void {
  const path = "admin.env";
  const beside = (file: string): string => `"\${quorate_file%/*}/${file}"`;
  addClientSettings(draft, path, plan, pair);
  if (bucketOf(plan) !== undefined)
    appendUnless(draft, path, "bucket.env", `set -a; . ${beside("bucket.env")}; set +a\n`);
  if (plan.backups !== undefined)
    appendUnless(draft, path, identityVariable, `export ${identityVariable}=${beside(backupKeyFile)}\n`);
}

export function setSetting(draft: Draft, path: string, variable: string, value: string): void {
  appendUnless(draft, path, `\n${variable}=`, `${variable}=\n`);
  keepCurrent(draft, path, `${variable}=${value}`);
}

/** A bucket can come later than the file. A line that the operator has changed or turned into a comment stays. */
function appendUnless(draft: Draft, path: string, mark: string, lines: string): void {
  const { bytes } = draft.read(path);
  const lineEnd = bytes.toString().endsWith("\n") ? "" : "\n";
  if (!bytes.includes(mark)) draft.set(path, Buffer.concat([bytes, Buffer.from(lineEnd + lines)]));
}

/** Replaces the line that sets the same variable, which lists the members. What the operator has changed in other lines stays. */
function keepCurrent(draft: Draft, path: string, assignment: string): void {
  const start = assignment.slice(0, assignment.indexOf("=") + 1);
  replaceLine(draft, path, (line) => line.startsWith(start), [assignment]);
}

function replaceLine(
  draft: Draft,
  path: string,
  isOld: (line: string) => boolean,
  next: readonly string[],
): void {
  const lines = draft.read(path).bytes.toString("latin1").split("\n");
  draft.set(path, Buffer.from(lines.flatMap((line) => (isOld(line) ? next : line)).join("\n"), "latin1"));
}

/** The others name files or agents of this host. */
const bucketVariable =
  /^AWS_(?:ENDPOINT_URL(?:_S3)?|(?:DEFAULT_)?REGION|ACCESS_KEY_ID|SECRET_ACCESS_KEY|S3_FORCE_PATH_STYLE|EC2_METADATA_DISABLED)$/;

/** The lines of bucket.env. A shell, systemd and Compose all read single quotes alike. Errors: CliFailure, which quotes no value. */
export function bucketSettings(environment: CliHost["environment"]): string {
  const { AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN, AWS_EC2_METADATA_DISABLED } =
    environment;
  if (AWS_SESSION_TOKEN)
    throw badArguments(
      "AWS_SESSION_TOKEN is set: members need credentials for the bucket that do not expire",
    );
  if (!(AWS_ACCESS_KEY_ID && AWS_SECRET_ACCESS_KEY) && AWS_EC2_METADATA_DISABLED !== "false") {
    throw badArguments(
      "--bucket needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment, or AWS_EC2_METADATA_DISABLED=false for an instance role",
    );
  }
  const names = Object.keys(environment).filter((name) => bucketVariable.test(name) && environment[name]);
  const unusable = names.find((name) => /['\\\p{Cc}]/u.test(environment[name]!));
  if (unusable !== undefined)
    throw badArguments(`${unusable} contains a quote, a backslash or a control character`);
  return names
    .sort()
    .map((name) => `${name}='${environment[name]}'\n`)
    .join("");
}

/** The names of the variables for buckets that are set, but that `bucketSettings` leaves out. */
export function omittedVariables(environment: CliHost["environment"]): readonly string[] {
  return Object.keys(environment).filter(
    (name) => /^AWS_|^HTTPS_PROXY$/i.test(name) && !bucketVariable.test(name) && environment[name],
  );
}
