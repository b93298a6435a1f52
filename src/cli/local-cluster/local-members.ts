/** The members of the local cluster: names, addresses, flags, and the text that is printed about them. */
import { join, relative } from "node:path";
import { shell } from "../../base/text/printed-text.js";

/** The ports for clients. The port for other members is always the next one. */
const defaultPorts = [2379, 22379, 32379] as const;
/** The last of the six ports is then 65535. */
export const firstPortMax = 65_530;

export interface LocalMember {
  readonly name: string;
  readonly ports: readonly number[];
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly dataDir: string;
  readonly logFile: string;
}

/**
 * Three members on loopback with their data under `dataRoot`. If `firstPort` is given, they use six ports from there.
 * Their data is then in a folder of its own, because a member keeps the addresses of the others in its data.
 */
export function localMembers(dataRoot: string, firstPort?: number): readonly LocalMember[] {
  const ports = firstPort === undefined ? defaultPorts : defaultPorts.map((_, at) => firstPort + 2 * at);
  const directory = firstPort === undefined ? dataRoot : join(dataRoot, `port-${firstPort}`);
  return ports.map((port, at) => ({
    name: `m${at + 1}`,
    ports: [port, port + 1],
    clientUrl: `http://127.0.0.1:${port}`,
    peerUrl: `http://127.0.0.1:${port + 1}`,
    dataDir: join(directory, `m${at + 1}.etcd`),
    logFile: join(directory, `m${at + 1}.log`),
  }));
}

/** The flags of `member` in a cluster of `members`. */
export function memberArguments(member: LocalMember, members: readonly LocalMember[]): readonly string[] {
  return [
    `--name=${member.name}`,
    `--data-dir=${member.dataDir}`,
    `--listen-client-urls=${member.clientUrl}`,
    `--advertise-client-urls=${member.clientUrl}`,
    `--listen-peer-urls=${member.peerUrl}`,
    `--initial-advertise-peer-urls=${member.peerUrl}`,
    `--initial-cluster=${members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(",")}`,
    "--initial-cluster-token=quorate-local",
    "--log-format=console",
    "--enable-dashboard",
  ];
}

/** Prefixes a line from a member, or about it, with its name. */
export function memberLine(member: LocalMember, line: string): string {
  return `${member.name} | ${line}\n`;
}

/** Printed before the members start. */
export function startText(release: string, members: readonly LocalMember[]): string {
  return `quorate ${release} starts ${members.length} members on this machine …\n`;
}

/** Printed once, when all members are ready. `program`: how the user calls `quorate`. */
export function readyText(members: readonly LocalMember[], program: string): string {
  const endpoints = members.map(({ clientUrl }) => clientUrl.replace("http://", "")).join(",");
  return [
    "",
    `${members.length} members are ready. Endpoints: ${endpoints}`,
    "",
    `  Dashboard  ${members[0]!.clientUrl}/dashboard/`,
    `  Logs       ${members.map(shownLog).join(" ")}`,
    "  Stop       Ctrl-C; data/ keeps what was written",
    "",
    "Try, in another terminal:",
    shell`  ${program} --endpoints=${endpoints} put greeting hello`,
    shell`  ${program} --endpoints=${endpoints} top`,
    "",
    "",
  ].join("\n");
}

interface MemberEnd {
  /** The exit status or the signal. */
  readonly how: string;
  readonly next: string;
  /** The last lines of the member's log. */
  readonly lastLines: readonly string[];
}

/** Printed when a member has ended by itself. */
export function endText(member: LocalMember, { how, next, lastLines }: MemberEnd): string {
  return `${member.name} ended (${how}); ${next}. ${endOfLog(member, lastLines)}`;
}

/** Printed when a member takes long to start. */
export function lateText(member: LocalMember, lastLines: readonly string[]): string {
  return `${member.name} is not ready yet. ${endOfLog(member, lastLines)}`;
}

/** Printed when the terminal has closed after `nohup npm start &`. */
export function aloneText(processId: number): string {
  return `npm has exited. The cluster keeps running; to stop it: kill ${processId}\n`;
}

function endOfLog(member: LocalMember, lastLines: readonly string[]): string {
  return `The end of ${shownLog(member)}:\n${lastLines.map((line) => `  ${line}\n`).join("")}`;
}

/** The path as a user in this folder types it. */
function shownLog({ logFile }: LocalMember): string {
  return relative("", logFile);
}

/** The error if a port is in use. `program`: how the user calls `quorate`. */
export function busyText(port: number, program: string): string {
  return [
    `127.0.0.1:${port} is in use by another program (an etcd, or a cluster started before?).`,
    shell`Stop it, or use six other ports: ${program} dev --port=12379`,
  ].join("\n");
}
