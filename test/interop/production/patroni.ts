/** Patroni and Debian's PostgreSQL. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { freePorts } from "../../support/network/ports.js";
import { runToEnd, TestProcess } from "../../support/processes/child-process.js";
import { pythonInterpreter } from "../../support/tools/interop-clients.js";

const releases = "/usr/lib/postgresql";
const programs = (): string => join(releases, readdirSync(releases).at(-1)!, "bin");

export interface Database {
  /** Resolves with the result, or with the error. */
  sql(statement: string): Promise<string>;
  /** As the loss of its host: Patroni gives up nothing. */
  crash(): Promise<void>;
}

/** It runs until the test ends, with its files below `directory`. `etcd3` is that section of Patroni's settings. */
export async function startDatabase(name: string, directory: string, etcd3: object): Promise<Database> {
  const [port, apiPort] = await freePorts(2);
  const folder = join(directory, name);
  const addresses = (at: number) => ({ listen: `127.0.0.1:${at}`, connect_address: `127.0.0.1:${at}` });
  const settings = {
    ...{ scope: "shop", name, restapi: addresses(apiPort!), watchdog: { mode: "off" } },
    etcd3,
    bootstrap: { dcs: { ttl: 30, loop_wait: 2, retry_timeout: 10 }, initdb: ["no-sync"] },
    postgresql: {
      ...addresses(port!),
      ...{ data_dir: join(folder, "data"), bin_dir: programs(), pgpass: join(folder, "pgpass") },
      authentication: { superuser: { username: "postgres" }, replication: { username: "postgres" } },
      parameters: { unix_socket_directories: "", fsync: "off" },
      pg_hba: ["host all all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"],
      basebackup: { checkpoint: "fast" },
    },
  };
  mkdirSync(folder);
  writeFileSync(join(folder, "patroni.yml"), JSON.stringify(settings));
  // PostgreSQL refuses to run as root. In a user namespace, the same files belong to nobody.
  const asNobody = process.getuid!() === 0 ? ["unshare", "--map-user=65534", "--map-group=65534"] : [];
  const [command, ...args] = [
    ...asNobody,
    await pythonInterpreter(),
    "-B",
    "-m",
    "patroni",
    join(folder, "patroni.yml"),
  ];
  const patroni = new TestProcess(command!, args);
  const crash = async (): Promise<void> => {
    if (!patroni.running) return;
    patroni.signal("SIGKILL");
    // PostgreSQL has left Patroni's process group. This signal ends it at once, with all its children.
    const pidFile = join(folder, "data/postmaster.pid");
    if (existsSync(pidFile)) process.kill(Number.parseInt(readFileSync(pidFile, "utf8"), 10), "SIGQUIT");
    await patroni.exited;
  };
  onTestFinished(crash);
  const psql = ["-h", "127.0.0.1", "-p", String(port), "-U", "postgres", "-XAtc"];
  return {
    crash,
    async sql(statement) {
      if (!patroni.running) return `Patroni has exited: ${patroni.stderr.tail(20)}`;
      const { stdout, stderr } = await runToEnd(join(programs(), "psql"), [...psql, statement]);
      return (stdout + stderr).trim();
    },
  };
}
