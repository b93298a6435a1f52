/** The certificates and CAs that a member has loaded, and those of its connected clients: for `quorate why` and for the metrics. */

import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { oneAtATime } from "../../base/async/one-at-a-time.js";
import { sentChain } from "../../base/certificates/certificate-chain.js";
import type { MetricRegistry } from "../../base/etcd/metrics.js";
import type { CertificateReport, ClientCertificate } from "../../gen/quorate.js";
import { formatRemoteAddress } from "../../http2/server/remote-address.js";
import { commonNameOf } from "../../http2/tls/certificate-name.js";
import { hostOf } from "../../loop/client.js";
import type { CertificateFile, CertificateSource } from "./certificate-files.js";
import { type Chain, dated, dueMs, isShortLived, judge, livesWithinNotice } from "./expiry.js";

/** A report counts the other clients that are due. */
const listedClients = 20;

interface Client {
  readonly chain: Chain;
  readonly user: string;
  readonly address: string;
  /** When it connected. */
  readonly sinceMs: number;
}

type ClientSocket = Pick<Socket, "remoteAddress" | "destroyed"> & {
  once(event: "close", listener: () => void): unknown;
};

export class CertificateInventory {
  private readonly sources: CertificateSource[] = [];
  private readonly clients = new Set<Client>();
  /** By the name of each file, the certificates that it had at the start. */
  private readonly first = new Map<string, string>();

  /** Many requests at once share one look at the files. */
  private readonly own = oneAtATime(() => this.readOwn());
  readonly refreshMetrics = oneAtATime(() => this.showMetrics());

  constructor(private readonly deps: { readonly registry: MetricRegistry; readonly nowMs: () => number }) {}

  /** Whatever loads a certificate adds itself here. */
  add(source: CertificateSource): void {
    this.sources.push(source);
    const noteFirst = (files: readonly CertificateFile[]): void => {
      for (const file of files)
        if (!this.first.has(nameOf(file))) this.first.set(nameOf(file), contentOf(file));
    };
    // Each report has the failure, for as long as it lasts.
    source().then(noteFirst, () => {});
  }

  /** Counts a client's verified certificate until its connection closes. */
  noteClient(socket: ClientSocket, certificate: X509Certificate): void {
    if (socket.destroyed) return;
    const client = {
      chain: sentChain(certificate).map(dated),
      user: commonNameOf(certificate) ?? "",
      address: hostOf({ peer: formatRemoteAddress(socket) }),
      sinceMs: this.deps.nowMs(),
    };
    this.clients.add(client);
    socket.once("close", () => this.clients.delete(client));
  }

  /** Undefined without TLS. Only root may see the clients. */
  async report({ withClients }: { readonly withClients: boolean }): Promise<CertificateReport | undefined> {
    const { own, unreadable } = await this.own();
    if (own.length + unreadable.length === 0) return undefined;
    const nowMs = this.deps.nowMs();
    const due = withClients ? this.dueClients(nowMs) : [];
    const clients = due.slice(0, listedClients);
    return { nowMs, own, clients, moreClients: due.length - clients.length, unreadable };
  }

  private async showMetrics(): Promise<void> {
    const { own } = await this.own();
    const { registry } = this.deps;
    registry.forget("quorate_certificate_expiration_timestamp_seconds");
    registry.forget("quorate_certificate_renewal_due_timestamp_seconds");
    // A renewed CA can have the labels of the old one. The last value stays: that of the needed one that ends first.
    const needed = own.filter((one) => one.dueMs > 0).sort((a, b) => b.endMs - a.endMs);
    for (const one of [...own.filter((each) => each.dueMs === 0), ...needed]) {
      const labels = [one.file, one.isCa ? "ca" : "certificate", one.subject];
      registry.gauge("quorate_certificate_expiration_timestamp_seconds", ...labels).set(one.endMs / 1_000);
      if (one.dueMs > 0)
        registry.gauge("quorate_certificate_renewal_due_timestamp_seconds", ...labels).set(one.dueMs / 1_000);
    }
  }

  private async readOwn(): Promise<Pick<CertificateReport, "own" | "unreadable">> {
    const results = await Promise.allSettled(this.sources.map((source) => source()));
    const loaded = results.flatMap((one) => (one.status === "fulfilled" ? one.value : []));
    const unreadable = results.flatMap((one) =>
      one.status === "rejected" ? (one.reason as Error).message : [],
    );
    // Several listeners load the same file.
    const files = new Map(loaded.map((file) => [`${nameOf(file)} ${contentOf(file)}`, file]));
    const chains = [...this.clients].map(({ chain }) => chain).sort((a, b) => a[0]!.startMs - b[0]!.startMs);
    const own = judge([...files.values()], chains).map(({ file, certificate, isCa, isNeeded }) => ({
      file: file.path,
      subject: certificate.subject.replaceAll("\n", ", "),
      isCa,
      isAutomatic: file.kind === "automatic",
      endMs: certificate.endMs,
      dueMs: isNeeded ? dueMs(certificate, isCa) : 0,
      awaitsFirstRenewal:
        isNeeded && livesWithinNotice(certificate) && this.first.get(nameOf(file)) === contentOf(file),
    }));
    return { own, unreadable };
  }

  /** One for each user at each address, by its newest connection: the older ones keep a certificate that has been renewed since. */
  private dueClients(nowMs: number): ClientCertificate[] {
    const newest = new Map(
      [...this.clients].map((client) => [`${client.address} ${client.chain[0]!.subject}`, client]),
    );
    const due = [...newest.values()].flatMap(({ chain, user, address, sinceMs }) => {
      // A root is the member's own to report, and an issuer that had ended before was not needed.
      const ending = chain.reduce((first, one) =>
        one.subject !== one.issuer && one.endMs >= sinceMs && one.endMs < first.endMs ? one : first,
      );
      // A connection shows no renewal. So a certificate that is renewed often counts only if it was due when the client sent it.
      const seenMs = isShortLived(ending) ? sinceMs : nowMs;
      return seenMs >= dueMs(ending, false) ? [{ user, address, endMs: ending.endMs }] : [];
    });
    return due.sort((a, b) => a.endMs - b.endMs);
  }
}

function nameOf({ kind, path }: CertificateFile): string {
  return `${kind} ${path}`;
}

const contents = new WeakMap<CertificateFile, string>();

function contentOf(file: CertificateFile): string {
  if (!contents.has(file)) contents.set(file, file.certificates.map((one) => one.fingerprint256).join());
  return contents.get(file)!;
}
