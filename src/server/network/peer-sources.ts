/**
 * Peers check a member's certificate against the address that it connects from. The system takes the first address of an interface, which
 * the certificate may lack. The member then connects from an advertised address that the certificate has. Replies to its peers come from
 * there already, so that route works. In every other case the system chooses: behind NAT, for example, no advertised address is local.
 */
import type { X509Certificate } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { isIP, isIPv6 } from "node:net";
import { readOrElse } from "../../base/async/one-at-a-time.js";
import type { LookUp } from "../../base/dial.js";
import { hostAddresses } from "../../base/host-addresses.js";
import type { Logger } from "../../base/logger.js";
import { alternativeNames, isValidForHost } from "../../http2/tls/certificate-name.js";
import type { ServerConfig } from "../flags/server-config.js";
import { isUnix, type ServerUrl, usesTls } from "../flags/urls.js";
import { requiresCertificates } from "../tls/tls.js";
import { memberLocalAddress } from "./local-address.js";

interface SourceDeps {
  /** The one that this member shows to its peers. */
  readonly certificate: () => Promise<X509Certificate | undefined>;
  readonly lookup: LookUp;
  readonly logger: Logger;
}

interface Attempt {
  readonly source: string;
  readonly certificate: X509Certificate;
}

export class PeerSources {
  private readonly forced: string | undefined;
  /** The last one to each URL. */
  private readonly attempts = new Map<string, Attempt>();
  /** The advertised host names. A connection does not depend on an answer of DNS for them. */
  private readonly names: readonly {
    readonly name: string;
    readonly resolve: () => Promise<readonly string[]>;
  }[];

  constructor(
    private readonly config: Pick<ServerConfig, "features" | "advertisePeerUrls" | "peerTls">,
    private readonly deps: SourceDeps,
  ) {
    this.forced = memberLocalAddress(config, deps.logger);
    this.names = config.advertisePeerUrls
      .filter((url) => !isUnix(url) && isIP(url.host) === 0)
      .map(({ host: name }) => {
        let last: readonly string[] = [];
        const lookUp = async () => {
          last = await deps.lookup(name).catch(() => last);
          return last;
        };
        return { name, resolve: readOrElse(lookUp, () => last) };
      });
  }

  /** The source address for a connection to `address`, which is one of `url`. Undefined: the system chooses it. */
  async choose(url: ServerUrl, address: string): Promise<string | undefined> {
    const { peerTls } = this.config;
    const certificate =
      usesTls(url) && !isUnix(url) && !peerTls.autoTls ? await this.deps.certificate() : undefined;
    const usual = certificate && (await routedSource(address, url.port));
    if (certificate === undefined || usual === undefined) return this.forced;
    // The peers are presumed to check what this member checks.
    const isChecked = requiresCertificates(peerTls) && !peerTls.skipClientSanVerification;
    let chosen = this.forced;
    if (chosen === undefined && isChecked)
      for (const candidate of await this.alternativesTo(usual, certificate))
        chosen ??= await routedSource(address, url.port, candidate);
    this.attempts.set(url.text, { source: chosen ?? usual, certificate });
    return chosen;
  }

  /** Adds the cause to the text of a failed connection, where the peer's TLS alert does not name it. */
  explain(url: ServerUrl, text: string): string {
    if (text.includes("alert access denied"))
      return `${text}: the peer's --peer-cert-allowed-cn or --peer-cert-allowed-hostname lacks this member`;
    const attempt = this.attempts.get(url.text);
    return attempt && text.includes("alert bad certificate") ? `${text}: ${likelyCause(attempt)}` : text;
  }

  private async alternativesTo(usual: string, certificate: X509Certificate): Promise<readonly string[]> {
    const isCertified = (host: string): boolean => isValidForHost(certificate, host, "etcd");
    if (isCertified(usual)) return [];
    const found = this.config.advertisePeerUrls
      .map(({ host }) => host)
      .filter((host) => isIP(host) !== 0 && isCertified(host));
    // Peers may resolve a name to another network of this host than the host itself does. So a name counts only on the same interface.
    const siblings = this.names.length > 0 ? siblingsOf(usual) : [];
    for (const { name, resolve } of this.names) {
      const addresses = siblings.length > 0 && isCertified(name) ? await resolve() : [];
      if (addresses.includes(usual)) return [];
      found.push(...addresses.filter((one) => siblings.includes(one)));
    }
    return found.filter((one) => isIP(one) === isIP(usual) && isLoopback(one) === isLoopback(usual));
  }
}

/**
 * The source address of packets to `address`. Undefined if there is no route, also from a `wanted` address that this host lacks.
 * Connecting a UDP socket sends nothing.
 */
async function routedSource(address: string, port: number, wanted?: string): Promise<string | undefined> {
  const socket = createSocket(isIPv6(address) ? "udp6" : "udp4");
  try {
    await once(socket.bind({ port: 0, exclusive: true, ...(wanted && { address: wanted }) }), "listening");
    socket.connect(port, address);
    await once(socket, "connect");
    return socket.address().address;
  } catch {
    return undefined;
  } finally {
    socket.close();
  }
}

/** The other addresses of the same version on the interface of `address`. */
function siblingsOf(address: string): readonly string[] {
  const links = Object.values(hostAddresses()).map((all = []) => all.map((one) => one.address));
  const own = links.find((all) => all.includes(address)) ?? [];
  return own.filter((one) => one !== address && isIP(one) === isIP(address) && !one.startsWith("fe80:"));
}

function isLoopback(address: string): boolean {
  return address.startsWith("127.") || address === "::1";
}

const clientUses = ["1.3.6.1.5.5.7.3.2", "2.5.29.37.0"];

function likelyCause({ source, certificate }: Attempt): string {
  // It has the extended key usages, and is undefined without that extension.
  const uses = certificate.keyUsage as readonly string[] | undefined;
  if (uses?.some((use) => clientUses.includes(use)) === false)
    return "this member's peer certificate lacks the extended key usage clientAuth. Issue one that has it";
  const { addresses, names } = alternativeNames(certificate);
  const all = [...addresses, ...names];
  if (all.length === 0 || isValidForHost(certificate, source, "etcd"))
    return "the peer logs why as 'rejected connection'. Behind NAT, this member's peer certificate needs the address that the peer sees";
  const resolved = names.length > 0 ? ", or make one of these names resolve to it at the peer" : "";
  return `this member connects from ${source}, but its peer certificate is for ${all.join(", ")}. Add the address that the peer sees${resolved}`;
}
