/**
 * What `quorate setup` knows of a cluster. Names and addresses end up in shell scripts, YAML and paths, so all of them are checked here,
 * also those that are read back from the directory.
 */
import { isIP, isIPv6 } from "node:net";
import { isDnsName } from "../../client/recipes/service-address.js";
import { parseS3Url } from "../../extensions/backups/storage/s3/s3-url.js";
import { parseServerUrl } from "../../server/flags/urls.js";
import { badArguments, orFail } from "../failure.js";

export interface Host {
  /** The name of the host's member. */
  readonly name: string;
  /** An IP address or a DNS name, in its one spelling. */
  readonly address: string;
  /** The client port. The next ports are for peers, for metrics, and for FleetLock if that is open. */
  readonly port: number;
}

export interface Plan {
  readonly hosts: readonly Host[];
  /** The URL of a bucket, or a directory that all members mount. */
  readonly backups: string | undefined;
  /** True if the members are services of a Compose project. */
  readonly isCompose: boolean;
  /** True until a command has seen the cluster. Only then may `apply` bootstrap it. */
  readonly isNew: boolean;
  /** Former hosts, until `apply` has removed their members and stopped them. */
  readonly leaving: readonly Host[];
  /** The users of each application that was revoked. The last is the present one. */
  readonly users: ReadonlyMap<string, readonly string[]>;
  /** The applications whose certificates log JSON calls in. */
  readonly jsonApps: readonly string[];
  /** An ID for each restore, the oldest first. */
  readonly generations: readonly string[];
  /** The last of them, until `apply` has finished it. */
  readonly restore: Restore | undefined;
  /** Set from the cancellation of a restore until `apply` has stopped the restored cluster. */
  readonly isCancelling?: true | undefined;
  readonly rotation: Rotation | undefined;
}

export interface Restore {
  /** The arguments of `snapshot restore` that choose the state. */
  readonly source: readonly string[];
  /** Set if the location comes from the settings, and not from --from. */
  readonly isAssumed?: true | undefined;
  /** The hosts before it. */
  readonly before: readonly Host[];
}

/** Members trust both CAs and present their old certificates; then they present new ones; then they trust only the new CAs. */
export const rotationPhases = ["trust", "present", "only new"] as const;
export type RotationPhase = (typeof rotationPhases)[number];

export interface Rotation {
  /** `rotations/NUMBER` has what it replaces. */
  readonly number: number;
  readonly phase: RotationPhase;
  /** The directory was lost, and only the cluster knows the applications. */
  readonly lacksApps: boolean;
}

export function newPlan(cluster: Pick<Plan, "hosts" | "backups" | "isCompose">): Plan {
  const later = { leaving: [], users: new Map(), generations: [], restore: undefined, rotation: undefined };
  return { ...cluster, isNew: true, jsonApps: [], ...later };
}

export function bucketOf({ backups }: Plan): string | undefined {
  return backups?.startsWith("/") ? undefined : backups;
}

export function userOf({ users }: Plan, app: string): string {
  return users.get(app)?.at(-1) ?? app;
}

export function revokedUsersOf({ users }: Plan): readonly string[] {
  return [...users.values()].flatMap((names) => names.slice(0, -1));
}

/** The application of a user. No application's name has an "@". */
export function appOf(user: string): string {
  return user.replace(/@[\da-f]{8}$/, "");
}

const usualPort = 2379;
export const portOffsets = { client: 0, peer: 1, metrics: 2, fleetLock: 3 } as const;
/** The ports that each member has. That for FleetLock is optional. */
const portCount = portOffsets.fleetLock;

export function urlOf({ address, port }: Host, kind: keyof typeof portOffsets): string {
  return `${kind === "metrics" ? "http" : "https"}://${bracketed(address)}:${port + portOffsets[kind]}`;
}

export function memberAt<Member extends { readonly peerURLs: readonly string[] }>(
  members: readonly Member[],
  host: Host,
): Member | undefined {
  return members.find(({ peerURLs }) => peerURLs.includes(urlOf(host, "peer")));
}

function bracketed(address: string): string {
  return isIPv6(address) ? `[${address}]` : address;
}

export function endpointsOf({ hosts }: Plan): readonly string[] {
  return hosts.map((host) => urlOf(host, "client"));
}

/** The folder of a host. It is named by address, so that one variable of a loop names both the folder and the host. */
export function folderOf({ address, port }: Host): string {
  return `hosts/${address}${port === usualPort ? "" : `_${port}`}`;
}

/** Formats a host as `parseHost` reads it. */
export function hostText({ name, address, port }: Host): string {
  return `${name}=${port === usualPort ? address : `${bracketed(address)}:${port}`}`;
}

/** The length leaves room for a prefix in a common name, which has at most 64 characters. Errors: CliFailure. */
export function checkName(kind: string, name: string): void {
  if (/^[a-z\d][\w.-]{0,47}$/i.test(name)) return;
  throw badArguments(
    `invalid ${kind} name ${JSON.stringify(name)}: use up to 48 letters, digits, ".", "_" and "-", and begin with a letter or a digit`,
  );
}

/** Reads `[NAME=]ADDRESS[:PORT]`. Errors: CliFailure. */
export function parseHost(text: string, defaultName: string): Host {
  const at = text.indexOf("=");
  const [name, location] = [at < 0 ? defaultName : text.slice(0, at), text.slice(at + 1)];
  checkName("member", name);
  const invalid = (reason: string) => badArguments(`invalid address ${JSON.stringify(location)}: ${reason}`);
  const [, inBrackets, plain, digits] = /^(?:\[(.*)\]|([^:]*))(?::(\d+))?$/.exec(location) ?? [];
  const given = isIPv6(location) ? location : (inBrackets ?? plain ?? "");
  const isName = inBrackets === undefined && isDnsName(given) && /(?:^|\.)[a-z][^.]*$/i.test(given);
  if ((isIP(given) === 0 && !isName) || given.includes("%"))
    throw invalid("expected an IP address or a DNS name, such as 10.0.0.1, fd00::1 or db1.example.com");
  if (given.includes("_")) throw invalid('Java and Python refuse a certificate for a name with "_"');
  const port = digits === undefined ? usualPort : Number(digits);
  if (port < 1 || port + portCount > 2 ** 16) throw invalid("the port must be from 1 to 65533");
  const { host: address } = parseServerUrl(`https://${bracketed(given)}:${port}`);
  if (address === "0.0.0.0" || address === "::")
    throw invalid("name the address at which clients and the other members reach the host");
  return { name, address, port };
}

/** Reads the name of a member of a Compose project, which is also its service and its DNS name. Errors: CliFailure. */
export function parseService(name: string): Host {
  const isTaken = ["quorate", "setup", "localhost"].includes(name);
  if (isTaken || !/^[a-z][a-z\d-]*$/.test(name) || !isDnsName(name)) {
    const rule = isTaken ? "it is reserved" : 'use lower-case letters, digits and "-", and no address';
    throw badArguments(`invalid name ${JSON.stringify(name)} for a member in Compose: ${rule}`);
  }
  return parseHost(name, name);
}

/** True if two members there would need the same port. */
function portsCollide(one: Host, other: Host): boolean {
  return one.address === other.address && Math.abs(one.port - other.port) < portCount;
}

/** Errors: CliFailure. */
export function checkPlan(plan: Plan): void {
  const { hosts, backups } = plan;
  if (hosts.length === 0)
    throw badArguments("name the hosts, such as 10.0.0.1 10.0.0.2 10.0.0.3, or use --compose");
  for (const [at, host] of hosts.entries()) {
    const earlier = hosts.slice(0, at);
    if (earlier.some(({ name }) => name === host.name))
      throw badArguments(`two members have the name ${host.name}`);
    if (earlier.some((other) => portsCollide(host, other)))
      throw badArguments(
        `two members have the address ${host.address}; each needs ${portCount} ports of its own`,
      );
  }
  if (backups === undefined) return;
  const isBucket = bucketOf(plan) !== undefined;
  if (isBucket) checkBucket(backups);
  if (!(isBucket ? /^[\w:/.=+-]*$/ : /^[\w/.=+-]*$/).test(backups))
    throw badArguments(
      `invalid ${isBucket ? "bucket URL" : "directory for backups"}: use only letters, digits and ".", "_", "-", "+", "=" and "/"`,
    );
}

/** Errors: CliFailure. */
export function checkBucket(url: string): void {
  orFail(() => parseS3Url(url), badArguments);
}
