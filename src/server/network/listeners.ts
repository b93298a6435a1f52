/** Opens transport servers for the URLs of a list, one for each IP address, and closes all of them together. */

import { lstatSync, rmSync } from "node:fs";
import { isIPv4, isIPv6 } from "node:net";
import type { Logger } from "../../base/logger.js";
import { GrpcServer } from "../../http2/server/server.js";
import type { GrpcServerOptions, TlsListenOptions } from "../../http2/server/server-contract.js";
import type { Memory } from "../../memory/memory.js";
import { noSites, type Sites, withSiteGuard } from "../../net/api/http/site-guard.js";
import type { TlsPolicy } from "../flags/config-parts.js";
import type { TlsConfig } from "../flags/server-config.js";
import { isUnix, type ServerUrl, socketAddress, usesTls, withPort } from "../flags/urls.js";
import { lookupAll } from "../start/discovery/host-resolver.js";
import type { Resolver } from "../tls/address-check.js";
import type { CertificateInventory } from "../tls/certificate-inventory.js";
import { type ListenAddress, listenTls } from "../tls/tls.js";
import { hasAddress } from "./has-address.js";

export interface ListenOptions extends Omit<GrpcServerOptions, "tls" | "holdsProcess"> {
  /** Learns of the port's certificates, and of those of its clients. Only the ports of a running member have it. */
  readonly certificates?: CertificateInventory;
  /** The other websites whose pages may call `http`. Default: none. */
  readonly sites?: Sites;
}

interface ListenersDeps {
  readonly memory: Pick<Memory, "budget" | "pool">;
  readonly log: Logger;
  /** See `Host.holdsProcess`. */
  readonly holdsProcess: boolean;
  /** Finds the host names of members that connect. */
  readonly resolver: Resolver;
}

/** The system chooses a port for the first address of port 0. Another program may use that port on the second address. */
const freePortAttemptsMax = 10;

export class Listeners {
  private readonly servers: GrpcServer[] = [];
  /** The `servers` that other members do not use. */
  private readonly clientServers: GrpcServer[] = [];

  constructor(
    private readonly policy: TlsPolicy,
    private readonly deps: ListenersDeps,
  ) {}

  /**
   * Returns the URLs with the ports that are open; they differ for port 0. Rejects with the socket's error, which has the
   * address. Servers opened before stay open until `close`.
   */
  async open(urls: readonly ServerUrl[], tls: TlsConfig, options: ListenOptions): Promise<readonly string[]> {
    const texts: string[] = [];
    for (const url of urls) {
      const otherScheme = urls.find((other) => usesTls(other) !== usesTls(url) && isSameAddress(other, url));
      // The server for the https URL also accepts plain connections.
      if (otherScheme !== undefined && !usesTls(url)) {
        texts.push(url.text);
        continue;
      }
      const address = { url: url.text, endpoint: options.endpoint, alsoPlain: otherScheme !== undefined };
      const create = (): GrpcServer => this.create(address, usesTls(url) ? tls : undefined, options);
      if (isUnix(url)) {
        removeStaleSocket(url.host);
        await create().listen(socketAddress(url));
        texts.push(url.text);
      } else {
        const port = await openPort(url, await listenHosts(url, urls, thisMachine), create);
        texts.push(url.port === 0 ? withPort(url, port) : url.text);
      }
    }
    return texts;
  }

  /** Sends all clients to other members, as `GrpcServer.drain` does. */
  async drainClients(options: { readonly graceMs: number }): Promise<void> {
    await Promise.all(this.clientServers.map((server) => server.drain(options)));
  }

  /** Calls `GrpcServer.pause` for all addresses. */
  pause(): void {
    for (const server of this.servers) server.pause();
  }

  resume(): void {
    for (const server of this.servers) server.resume();
  }

  async close(options: { readonly graceMs: number }): Promise<void> {
    await Promise.all(this.servers.map((server) => server.close(options)));
  }

  private tlsOf(address: ListenAddress, tls: TlsConfig, { certificates }: ListenOptions): TlsListenOptions {
    const { source, ...options } = listenTls(tls, this.policy, address, this.deps);
    certificates?.add(source);
    if (certificates === undefined || address.endpoint === "peer") return options;
    const admit: TlsListenOptions["admit"] = async (socket, certificate) => {
      await options.admit(socket, certificate);
      certificates.noteClient(socket, certificate);
    };
    return { ...options, admit };
  }

  private create(address: ListenAddress, tls: TlsConfig | undefined, options: ListenOptions): GrpcServer {
    const { log, holdsProcess } = this.deps;
    const server = new GrpcServer(
      {
        ...options,
        http: withSiteGuard(options.http, options.sites ?? noSites, log),
        holdsProcess,
        tls: tls && this.tlsOf(address, tls, options),
      },
      { log, memory: this.deps.memory },
    );
    this.servers.push(server);
    if (options.endpoint === "client") this.clientServers.push(server);
    return server;
  }
}

/** Opens the port of `url` on all `hosts` and returns it. Port 0 becomes one free port, the same on each of them. */
async function openPort(url: ServerUrl, hosts: readonly string[], create: () => GrpcServer): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    const opened: GrpcServer[] = [];
    let { port } = url;
    try {
      for (const host of hosts) {
        const server = create();
        opened.push(server);
        port = (await server.listen({ host, port })).port;
      }
      return port;
    } catch (error) {
      // The error for "::" shall name the address that the flag has.
      if (url.host === "0.0.0.0") Object.assign(error as Error, { address: url.host });
      const isBusy = (error as NodeJS.ErrnoException).code === "EADDRINUSE";
      if (url.port !== 0 || !isBusy || attempt === freePortAttemptsMax) throw error;
      await Promise.all(opened.map((server) => server.close({ graceMs: 0 })));
    }
  }
}

function isSameAddress(a: ServerUrl, b: ServerUrl): boolean {
  // Port 0 stands for a different free port each time.
  return !isUnix(a) && !isUnix(b) && a.host === b.host && a.port === b.port && a.port !== 0;
}

/** Removes the socket of a killed process, because it would prevent listening again. Other files are never removed. */
function removeStaleSocket(path: string): void {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSocket()) rmSync(path);
}

/** What the addresses depend on. Tests replace it. */
export interface HostNetwork {
  /** The addresses of a host name; none if it is unknown. */
  lookup(name: string): Promise<readonly string[]>;
  /** False if the machine does not have this address, or no IPv6 at all. */
  hasAddress(address: string): Promise<boolean>;
}

/**
 * Returns the IP addresses to listen on for `url`, IPv4 first. Clients reach `localhost` and `0.0.0.0` over both protocols, if
 * the machine has them. An address that another of the `urls` names with the same port is left to that
 * URL. If none remains, all are returned, and the system refuses to open them twice.
 */
export async function listenHosts(
  url: ServerUrl,
  urls: readonly ServerUrl[],
  machine: HostNetwork,
): Promise<readonly string[]> {
  const named = urls
    .filter((other) => !isUnix(other) && other.port === url.port && url.port !== 0 && other.host !== url.host)
    .map((other) => other.host);
  if (url.host === "0.0.0.0") {
    const leavesIpv6 = named.some((host) => isIPv6(host) || host === "localhost");
    // A socket for "::" also accepts IPv4.
    return !leavesIpv6 && (await machine.hasAddress("::")) ? ["::"] : ["0.0.0.0"];
  }
  if (url.host !== "localhost") return [url.host];
  const isNamed = (host: string): boolean =>
    named.includes(host) || (isIPv4(host) && named.includes("0.0.0.0"));
  const hosts = await loopbackAddresses(machine);
  const free = hosts.filter((host) => !isNamed(host));
  return free.length === 0 ? hosts : free;
}

/** The hosts file may give `localhost` only an IPv6 address, or one that the machine does not have. */
async function loopbackAddresses(machine: HostNetwork): Promise<readonly string[]> {
  const found = [...new Set(await machine.lookup("localhost"))];
  const ipv4 = found.filter(isIPv4);
  const addresses = ipv4.length === 0 ? ["127.0.0.1"] : ipv4;
  for (const address of found.filter(isIPv6)) if (await machine.hasAddress(address)) addresses.push(address);
  return addresses;
}

const thisMachine: HostNetwork = { lookup: (name) => lookupAll(name).catch(() => []), hasAddress };
