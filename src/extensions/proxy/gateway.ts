/**
 * `etcd gateway start`: passes TCP connections on to the members, for programs that know only one fixed address.
 *
 * Connections go to the endpoints in turn. An endpoint that can not be reached is tried last until the retry delay is over.
 */
import { connect, createServer, type Server, type Socket } from "node:net";
import { performance } from "node:perf_hooks";
import { pipeline } from "node:stream";
import { dial, whenConnected } from "../../base/dial.js";
import type { FlagValues } from "../../base/flags/flag-values.js";
import type { Logger } from "../../base/logger.js";
import { http2Limits } from "../../http2/limits.js";
import { defaultLogConfig } from "../../server/flags/log-config.js";
import { openLogWriter } from "../../server/log/log-writer.js";
import { resolveSrv } from "../../server/network/resolve-srv.js";
import { ExitStatus } from "../../server/process/process-life.js";
import { memoryOfProcess } from "../../server/process/process-memory.js";
import { notifySystemd } from "../../server/process/systemd.js";
import { endpointsOf, findEndpoints } from "./endpoints.js";
import { gateway, runStart, warnOfWords } from "./flags.js";

const caller = "server/gateway";

interface Address {
  readonly host: string;
  readonly port: number;
}

interface Endpoint extends Address {
  /** The time when a failed endpoint is used like the others again. */
  retryAtMs: number;
}

/** Runs until a signal ends the process. `args` follow the word "gateway". */
export function runGateway(args: readonly string[]): Promise<void> {
  return runStart(gateway, args, async ({ flags, ...words }) => {
    const log = openLogWriter(defaultLogConfig, memoryOfProcess().shares);
    warnOfWords(words, log);
    const endpoints = await findAddresses(flags, log);
    const retryDelayMs = flags.durationMs("retry-delay");
    const server = startGateway(parseAddress(flags.text("listen-addr")), endpoints, retryDelayMs, log);
    server.once("listening", () => void notifySystemd(process.env, log));
    server.once("error", (error) => {
      log.fatal(caller, "the gateway can not listen", { error: error.message });
      process.exit(ExitStatus.failure);
    });
  });
}

async function findAddresses(flags: FlagValues, log: Logger): Promise<readonly Address[]> {
  const found = await findEndpoints(endpointsOf(flags), { resolveSrv }, log);
  if (found.length === 0) throw new Error("no endpoints found");
  return found.map(parseAddress);
}

/** A scheme before the address is ignored: TLS is between the client and the member. */
function parseAddress(text: string): Address {
  const match = /^(?:[a-z]+:\/\/)?(?:\[(?<ip6>[^\]]+)\]|(?<host>[^:/]*)):(?<port>\d+)$/.exec(text.trim());
  if (match === null) throw new Error(`error parsing endpoint ${JSON.stringify(text)}`);
  const { ip6, host, port } = match.groups!;
  // A URL has "%25" before the zone of an address.
  return { host: (ip6 ?? host!).replace("%25", "%"), port: Number(port) };
}

function startGateway(
  listen: Address,
  addresses: readonly Address[],
  retryDelayMs: number,
  log: Logger,
): Server {
  const endpoints = addresses.map((address): Endpoint => ({ ...address, retryAtMs: 0 }));
  let turn = 0;
  const inOrder = (): readonly Endpoint[] => {
    const nowMs = performance.now();
    const usable = endpoints.filter(({ retryAtMs }) => retryAtMs <= nowMs);
    const failed = endpoints.filter(({ retryAtMs }) => retryAtMs > nowMs);
    const first = usable.length === 0 ? 0 : turn++ % usable.length;
    return [...usable.slice(first), ...usable.slice(0, first), ...failed];
  };
  const reach = async (): Promise<Socket | undefined> => {
    for (const endpoint of inOrder()) {
      const { port } = endpoint;
      try {
        const socket = await dial(endpoint.host, {
          open: (host, signal) =>
            whenConnected(connect({ host, port, noDelay: true, allowHalfOpen: true }), signal),
        });
        endpoint.retryAtMs = 0;
        return socket;
      } catch (error) {
        const fields = { address: `${endpoint.host}:${endpoint.port}`, error: (error as Error).message };
        log.warn(caller, "deactivated endpoint", { ...fields, "retry-delay-ms": retryDelayMs });
        endpoint.retryAtMs = performance.now() + retryDelayMs;
      }
    }
    return undefined;
  };
  const server = createServer(
    { pauseOnConnect: true, noDelay: true, allowHalfOpen: true },
    async (client) => {
      // A client that leaves early must not end the process.
      client.on("error", () => client.destroy());
      const member = await reach();
      if (member === undefined) {
        client.destroy();
        return;
      }
      // Each direction ends by itself. An error or an early end closes both sockets.
      pipeline(client, member, () => {});
      pipeline(member, client, () => {});
    },
  );
  server.listen(listen.port, listen.host, http2Limits.connectionsWaitingMax, () => {
    const shown = addresses.map(({ host, port }) => `${host}:${port}`);
    log.info(caller, "ready to proxy client requests", { endpoints: shown });
  });
  return server;
}
