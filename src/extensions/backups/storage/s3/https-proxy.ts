/** `HTTPS_PROXY` and `NO_PROXY`, with the meaning that they have for Go programs such as etcd and Kubernetes. */
import { once } from "node:events";
import type { ClientRequest } from "node:http";
import { BlockList, isIP, type Socket } from "node:net";
import { type ConnectionOptions, connect } from "node:tls";
import { HttpsProxyAgent } from "https-proxy-agent";

type Target = Parameters<HttpsProxyAgent<string>["connect"]>[1];
type Options = Pick<ConnectionOptions, "timeout" | "ca" | "allowPartialTrustChain">;

const loopback = "localhost,127.0.0.0/8,::1";

/** The proxy has opened no tunnel. The text has no secret. */
export class ProxyError extends Error {}

/** The host of this thread's last connection, if that went to the proxy. */
let proxiedHost: string | undefined;

/**
 * A hint for the error of a request, because the proxy is a likely cause even if it opens the tunnel. Undefined if no proxy was used. Contains no
 * secret.
 */
export function proxyHint(env: NodeJS.ProcessEnv): string | undefined {
  if (proxiedHost === undefined) return undefined;
  const variable = env.HTTPS_PROXY ? "HTTPS_PROXY" : "https_proxy";
  const exceptions = env.no_proxy && !env.NO_PROXY ? "no_proxy" : "NO_PROXY";
  // A parser of URLs would take a password with a slash for a port.
  const [, address] = /^(?:.*@|.*:\/\/)?([\w.:[\]-]*)/s.exec(env[variable]!)!;
  return `${variable} sends requests for ${proxiedHost} through ${address || "a proxy"}; to bypass it, add ${proxiedHost} to ${exceptions}`;
}

/** Undefined without a proxy. */
export function proxyAgent(env: NodeJS.ProcessEnv, options: Options): HttpsProxyAgent<string> | undefined {
  const proxy = env.HTTPS_PROXY || env.https_proxy;
  if (!proxy) return undefined;
  const url = proxy.includes("://") ? proxy : `http://${proxy}`;
  return new ProxyAgent(url, env.NO_PROXY || env.no_proxy || "", options);
}

/** An agent that decides for each connection whether to use the proxy, because the bucket and the source of the credentials are different hosts. */
class ProxyAgent extends HttpsProxyAgent<string> {
  constructor(
    url: string,
    private readonly noProxy: string,
    private readonly socketOptions: Options,
  ) {
    // A bad URL fails only the connections that need it: the variable may be meant for other programs.
    super(URL.canParse(url) ? url : "invalid:", { ...socketOptions, keepAlive: true });
  }

  /** The library would look for the answer in a stack trace. */
  override isSecureEndpoint(): boolean {
    return true;
  }

  override async connect(request: ClientRequest, target: Target): Promise<Socket> {
    // The library applies its own options only to the connection to the proxy.
    const options = { ...target, ...this.socketOptions };
    const { host = "", port } = target;
    proxiedHost = bypassesProxy(host, Number(port), this.noProxy) ? undefined : host;
    if (proxiedHost === undefined) return connect(options);
    if (!/^https?:$/.test(this.proxy.protocol))
      throw new ProxyError("HTTPS_PROXY must be a URL such as http://host:port, without quotes");
    // The library would pass a refusal on as the response of the bucket.
    let status = 0;
    request.once("proxyConnect", ({ statusCode }: { readonly statusCode: number }) => {
      status = statusCode;
    });
    const failure = (reason: string, code: string | undefined): Error =>
      Object.assign(new ProxyError(`HTTPS_PROXY opened no tunnel to ${host}:${port}: ${reason}`), { code });
    const socket = await super.connect(request, options).catch(({ message, code }: NodeJS.ErrnoException) => {
      throw failure(message || String(code), code ?? "ECONNRESET");
    });
    // The SDK retries by these codes.
    if (status !== 200) throw failure(`HTTP ${status}`, status >= 500 ? "EHOSTUNREACH" : undefined);
    // Node.js drops a socket that has unread bytes when a request gets it, also those of a handshake.
    const onTimeout = () => socket.destroy(failure("the TLS handshake timed out", "ETIMEDOUT"));
    await once(socket.once("timeout", onTimeout), "secureConnect");
    return socket.off("timeout", onTimeout);
  }
}

/** An entry of `noProxy` is "*", a CIDR range, an address, a domain with its subdomains, or ".domain" for only those. The last three may have a port. */
export function bypassesProxy(host: string, port: number, noProxy: string): boolean {
  return `${loopback},${noProxy.toLowerCase()}`.split(/[\s,]+/).some((entry) => {
    const [, name = entry, onlyPort = port] = /^(\[[^\]]*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
    if (name === "" || Number(onlyPort) !== port) return false;
    if (name === "*") return true;
    if (isIP(host)) return isInRange(host, name.replace(/[[\]]/g, ""));
    return host === name || host.endsWith(name.replace(/^(?:\*?\.)?/, "."));
  });
}

function isInRange(address: string, range: string): boolean {
  const [family, bitsMax] = isIP(address) === 4 ? (["ipv4", 32] as const) : (["ipv6", 128] as const);
  const [, network = "", bits = bitsMax] = /^([^/]+)(?:\/(\d+))?$/.exec(range) ?? [];
  if (isIP(network) !== isIP(address) || Number(bits) > bitsMax) return false;
  const list = new BlockList();
  list.addSubnet(network, Number(bits), family);
  return list.check(address, family);
}
