/**
 * Runs programs in a network namespace: it has only loopback, all ports are free, and the test writes the hosts file. Linux
 * only.
 */
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { runToEnd, TestProcess } from "../processes/child-process.js";

/** The reason why this machine cannot create a network namespace; undefined if it can. */
export function missingNetworks(): string | undefined {
  const { status } = spawnSync("unshare", ["-rnm", "ip", "link", "set", "lo", "up"]);
  return status === 0 ? undefined : "unshare cannot create a network namespace";
}

export function hasOnlyLoopback(): boolean {
  return Object.values(networkInterfaces())
    .flat()
    .every((address) => address?.internal);
}

interface NetworkOptions {
  readonly hostsFile: string;
  /** False: the machine has no IPv6 address, not even ::1. */
  readonly ipv6: boolean;
}

/** A program in a new network. */
export class NetworkProcess extends TestProcess {
  constructor(options: NetworkOptions, command: string, args: readonly string[]) {
    const withoutIpv6 = "echo 1 > /proc/sys/net/ipv6/conf/all/disable_ipv6 && ";
    const prepare = `${options.ipv6 ? "" : withoutIpv6}ip link set lo up && mount --bind "$0" /etc/hosts && exec "$@"`;
    super("unshare", ["-rnm", "sh", "-c", prepare, options.hostsFile, command, ...args]);
  }

  /** Sends a GET to each URL from inside the network. Returns the status, or the code of the error. */
  async reach(urls: readonly string[]): Promise<Readonly<Record<string, number | string>>> {
    const script = `
      const answers = {};
      for (const url of process.argv.slice(1)) {
        answers[url] = await fetch(url).then(({ status }) => status, ({ cause }) => cause.code);
      }
      console.log(JSON.stringify(answers));`;
    const enter = ["--target", String(this.pid), "--user", "--preserve-credentials", "--net"];
    const node = [process.execPath, "--input-type=module", "--eval", script, ...urls];
    const { stdout, stderr } = await runToEnd("nsenter", [...enter, ...node]);
    if (stdout === "") throw new Error(stderr);
    return JSON.parse(stdout);
  }

  /** The TCP ports that are open over one version of IP, in rising order. */
  openPorts(table: "tcp" | "tcp6"): readonly number[] {
    const rows = readFileSync(`/proc/${this.pid}/net/${table}`, "utf8").trim().split("\n").slice(1);
    const listening = rows.map((row) => row.trim().split(/\s+/)).filter((columns) => columns[3] === "0A");
    return listening.map((columns) => Number.parseInt(columns[1]!.split(":")[1]!, 16)).sort((a, b) => a - b);
  }
}

/** Writes the lines to the file without replacing it, because running programs have it mounted. */
export function writeHosts(path: string, ...lines: readonly string[]): void {
  writeFileSync(path, `${lines.join("\n")}\n`);
}
