/** Calls other members at their peer URLs, with TLS for https URLs. */

import type { X509Certificate } from "node:crypto";
import { Agent, type AgentOptions, type ClientRequestArgs, request as requestHttp } from "node:http";
import { connect, type Socket } from "node:net";
import { dial, whenConnected } from "../../base/dial.js";
import { limits } from "../../base/limits.js";
import type { Logger } from "../../base/logger.js";
import { connectGrpc, type GrpcChannel } from "../../http2/client/client.js";
import { fairTimeout } from "../../http2/fair-timer.js";
import { secureSocket } from "../../http2/tls/client-tls.js";
import type { OpenRequest } from "../../net/etcd-peer/exchange.js";
import type { ConnectPeer } from "../../net/peer/lane.js";
import {
  closedAfterHandshake,
  closedAfterHandshakeCode,
  type TlsSocketError,
  tlsErrorText,
} from "../../tls/tls-error.js";
import { trustedCas } from "../../tls/trusted-cas.js";
import type { ServerConfig } from "../flags/server-config.js";
import { certifiedName, parseServerUrl, type ServerUrl, socketAddress, usesTls } from "../flags/urls.js";
import type { Host } from "../host.js";
import { type DialTls, dialTls } from "../tls/tls.js";
import type { KnownAddresses } from "./known-addresses.js";
import { PeerHandshakes } from "./peer-handshakes.js";
import { PeerSources } from "./peer-sources.js";

/** How this member reaches the others: with gRPC, and those that do not speak it with requests of HTTP/1.1. */
export interface PeerDialers {
  readonly connect: ConnectPeer;
  /** Dials `address` instead of the host of `url`. The certificate must still be valid for that host. */
  readonly connectAt: (url: string, address: string, timeoutMs: number) => ReturnType<ConnectPeer>;
  readonly openRequest: OpenRequest;
  /** The verified certificate of the server at `url`, as of the last `connect` that reached it. */
  readonly certificateAt: (url: string) => X509Certificate | undefined;
  readonly ownCertificate: DialTls["certificate"];
  readonly certificateSource: DialTls["source"];
}

interface DialerDeps {
  readonly logger: Logger;
  readonly addresses: KnownAddresses;
}

export function peerDialers(
  config: ServerConfig,
  host: Pick<Host, "holdsProcess" | "reach" | "memory">,
  deps: DialerDeps,
): PeerDialers {
  const tlsTo = dialTls(config.peerTls, config.tlsPolicy, deps.logger);
  const lookup = (name: string) => deps.addresses.lookup(name);
  const route = {
    tlsTo,
    sources: new PeerSources(config, { certificate: tlsTo.certificate, lookup, logger: deps.logger }),
    addresses: deps.addresses,
    connectMsMax: connectMs + config.electionMs,
    handshakeMsMax,
  };
  const { trustedCaFile, autoTls } = config.peerTls;
  // Reading the CAs of the system blocks, and later their disk may hang.
  if (trustedCaFile === "" && !autoTls && config.advertisePeerUrls.some(usesTls)) trustedCas();
  const certificates = new Map<string, X509Certificate>();
  return {
    connect: peerConnector(route, host, certificates),
    connectAt: (url, address, timeoutMs) => {
      const addresses = { lookup: async () => [address], reached: () => {} };
      return peerConnector(
        { ...route, addresses, handshakeMsMax: timeoutMs },
        host,
        new Map(),
      )(url, timeoutMs);
    },
    openRequest: peerRequester(route, host),
    certificateAt: (url) => certificates.get(url),
    ownCertificate: route.tlsTo.certificate,
    certificateSource: route.tlsTo.source,
  };
}

/** What connections of both protocols share. */
interface Route {
  readonly tlsTo: DialTls;
  readonly sources: PeerSources;
  readonly addresses: Pick<KnownAddresses, "lookup" | "reached">;
  readonly connectMsMax: number;
  readonly handshakeMsMax: number;
}

/** A machine must take the connection within this time and an election timeout, ms; etcd's. Its program may take longer to answer. */
const connectMs = 1_000;
/** The longest wait in the accept queue of a starved member. Its callers are told of the delay much sooner. */
const handshakeMsMax = 600_000;

/** Connects to the gRPC service of a member, and keeps its certificate in `certificates`, by URL. */
function peerConnector(
  { tlsTo, sources, addresses, connectMsMax, handshakeMsMax }: Route,
  { holdsProcess, reach, memory }: Pick<Host, "holdsProcess" | "reach" | "memory">,
  certificates: Map<string, X509Certificate>,
): ConnectPeer {
  const greetedMsMax = connectMsMax + limits.peerSilentMsMax;
  const open = async (text: string, signal: AbortSignal): Promise<GrpcChannel> => {
    const url = parseServerUrl(text);
    const channel = await connectGrpc({
      ...socketAddress(url),
      tls: usesTls(url)
        ? await tlsTo(certifiedName(url), (shown) => certificates.set(text, shown))
        : undefined,
      receiveBytesMax: limits.peerFrameBytesMax,
      connectTimeoutMs: handshakeMsMax,
      reachTimeoutMs: connectMsMax,
      keepaliveIntervalMs: limits.peerPingMs,
      keepaliveTimeoutMs: limits.peerSilentMsMax - limits.peerPingMs,
      acrossCuts: { lingerMs: limits.peerSilentMsMax },
      lookup: (host) => addresses.lookup(host),
      sourceFor: (address) => sources.choose(url, address),
      holdsProcess,
      pool: memory.pool,
      signal,
    }).catch((error: Error) => {
      const message = sources.explain(url, error.message);
      // The message of an aborted signal's reason cannot be set.
      throw message === error.message ? error : Object.assign(error, { message });
    });
    addresses.reached(url.host, channel.remoteAddress);
    return channel;
  };
  const byUrl = new Map<string, PeerHandshakes<GrpcChannel>>();
  return reach((url, timeoutMs = greetedMsMax) => {
    const handshakes =
      byUrl.get(url) ??
      new PeerHandshakes({
        open: (signal) => open(url, signal),
        overdueMs: greetedMsMax,
        onIdle: () => byUrl.delete(url),
      });
    byUrl.set(url, handshakes);
    return handshakes.connect(Math.min(timeoutMs, greetedMsMax));
  });
}

/** It is below the 5 s after which etcd closes an idle connection. */
const idleMsMax = 4_000;
/** Connections to one member for RPCs. Its port has room for ten of each member, and two are for streams. */
const connectionsMax = 8;

/** Begins requests to members that speak etcd's protocol. */
function peerRequester(route: Route, { holdsProcess }: Pick<Host, "holdsProcess">): OpenRequest {
  const open = (url: ServerUrl) => openConnection(url, route, holdsProcess);
  // An agent pools its connections by host and port, whatever their scheme.
  const agentsOf = (options: AgentOptions) => ({
    plain: peerAgent(options, open),
    secure: peerAgent(options, open),
  });
  const shared = agentsOf({ keepAlive: true, timeout: idleMsMax, maxSockets: connectionsMax });
  const single = agentsOf({});
  return (text, head, { silentMsMax, isShared }) => {
    const url = parseServerUrl(text);
    const to = socketAddress(url);
    const address = "path" in to ? { socketPath: to.path } : to;
    const { plain, secure } = isShared ? shared : single;
    const agent = usesTls(url) ? secure : plain;
    const options: PeerRequestArgs = { ...head, ...address, timeout: silentMsMax, agent, peerUrl: url };
    const request = requestHttp(options);
    // The first listener: those that follow see the text.
    if (usesTls(url)) request.on("error", (error) => explain(error, request.socket, url, route));
    request.once("response", ({ socket }) => route.addresses.reached(url.host, socket.remoteAddress));
    // An agent makes a reused socket keep the process alive again.
    if (!holdsProcess) request.once("socket", (socket) => socket.unref());
    return request;
  };
}

/** An agent passes the options of a request on to `createConnection`. */
interface PeerRequestArgs extends ClientRequestArgs {
  readonly peerUrl: ServerUrl;
}

function peerAgent(options: AgentOptions, open: (url: ServerUrl) => Promise<Socket>): Agent {
  const agent = new Agent(options);
  agent.createConnection = (args, connected) => {
    open((args as PeerRequestArgs).peerUrl).then(
      (socket) => connected!(null, socket),
      (error: Error) => connected!(error, undefined as never),
    );
    return undefined;
  };
  return agent;
}

/** Tries all addresses of the host. A TLS connection is verified before a request gets it. */
async function openConnection(
  url: ServerUrl,
  { tlsTo, sources, addresses, connectMsMax }: Route,
  holdsProcess: boolean,
): Promise<Socket> {
  const to = socketAddress(url);
  const late = new AbortController();
  const limit = (ms: number) =>
    fairTimeout(ms, () => late.abort(new Error("no connection in time")), holdsProcess);
  const open = async (host: string, signal: AbortSignal): Promise<Socket> => {
    const target = "path" in to ? to : { host, port: to.port, localAddress: await sources.choose(url, host) };
    const socket = connect({ ...target, noDelay: true });
    return whenConnected(holdsProcess ? socket : socket.unref(), signal);
  };
  // A machine that is gone does not refuse the connection. After a network cut, the next attempt reaches it sooner.
  const [cancelReach, cancelHandshake] = [limit(connectMsMax), limit(connectMsMax + limits.peerSilentMsMax)];
  try {
    const lookup = (name: string) => addresses.lookup(name);
    const socket = await dial("path" in to ? undefined : to.host, { open, lookup, signal: late.signal });
    cancelReach();
    return usesTls(url) ? await secureSocket(socket, await tlsTo(certifiedName(url)), late.signal) : socket;
  } finally {
    cancelReach();
    cancelHandshake();
  }
}

function explain(error: TlsSocketError, socket: Socket | null, url: ServerUrl, { sources }: Route): void {
  // With TLS 1.3, a server checks the client's certificate after the client has finished the handshake.
  const isRefused = error.code === "ECONNRESET" && socket?.bytesRead === 0;
  error.message = isRefused ? closedAfterHandshake : sources.explain(url, tlsErrorText(error));
  if (isRefused) Object.assign(error, { code: closedAfterHandshakeCode });
}
