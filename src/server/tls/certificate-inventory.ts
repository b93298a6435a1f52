/**
 * The certificates and CAs that a member has loaded, those of its connected clients, and what would fail at its next start or
 * connection: for `quorate why` and for the metrics.
 */

import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { oneAtATime } from "../../base/async/one-at-a-time.js";
import { oncePerObject } from "../../base/collections/once-per-object.js";
import type { MetricRegistry } from "../../base/etcd/metrics.js";
import type { Logger } from "../../base/logger.js";
import type { CertificateReport, ClientCertificate, IssuerClients } from "../../gen/quorate.js";
import { formatRemoteAddress } from "../../http2/server/remote-address.js";
import { commonNameOf } from "../../http2/tls/certificate-name.js";
import { hostOf } from "../../loop/client.js";
import { sentChain } from "../../tls/certificate-chain.js";
import {
  type CertificateFile,
  type CertificateSource,
  type FileState,
  renewalMsMax,
} from "./certificate-files.js";
import {
  type Chain,
  datedCertificate,
  dueMs,
  isShortLived,
  judgeCertificates,
  livesWithinNotice,
} from "./expiry.js";
import type { FailedTrial, PeerTrials } from "./peer-trials.js";

/** A report counts the other clients of a list. */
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

interface InventoryDeps {
  readonly registry: MetricRegistry;
  readonly logger: Logger;
  readonly nowMs: () => number;
}

type Failure = NonNullable<FileState["failure"]>;

/** What one look has found. Failures count once they have outlasted a renewal. */
interface InventoryScan extends Pick<CertificateReport, "own"> {
  readonly isChanging: boolean;
  readonly failures: readonly Failure[];
  readonly trials: readonly FailedTrial[];
  /** All failed trials, also those that do not count yet. */
  readonly tried: readonly FailedTrial[];
}

export class CertificateInventory {
  private readonly sources: CertificateSource[] = [];
  private readonly trials: PeerTrials[] = [];
  /** The problems that are in the log and still last. */
  private logged = new Set<string>();
  private readonly clients = new Set<Client>();
  /** The certificates that each file had at the start, by its name. */
  private readonly first = new Map<string, string>();

  /** Many requests at once share one look at the files. */
  private readonly own = oneAtATime(() => this.readOwn());
  readonly refreshMetrics = oneAtATime(() => this.showMetrics());

  constructor(private readonly deps: InventoryDeps) {}

  /** Whatever loads a certificate adds itself here. */
  add(source: CertificateSource): void {
    this.sources.push(source);
    void source().then((states) => {
      for (const { inUse } of states)
        if (inUse && !this.first.has(nameOf(inUse))) this.first.set(nameOf(inUse), contentOf(inUse));
      this.logFailures(this.lastingFailures(states));
    });
  }

  /** Unlike a source, they run only for a report. */
  addTrials(trials: PeerTrials): void {
    this.trials.push(trials);
  }

  /** Counts a client's verified certificate until its connection closes. */
  noteClient(socket: ClientSocket, certificate: X509Certificate): void {
    if (socket.destroyed) return;
    const client = {
      chain: sentChain(certificate).map(datedCertificate),
      user: commonNameOf(certificate) ?? "",
      address: hostOf({ peer: formatRemoteAddress(socket) }),
      sinceMs: this.deps.nowMs(),
    };
    this.clients.add(client);
    socket.once("close", () => this.clients.delete(client));
  }

  /** Undefined without TLS. Only root may see the clients. */
  async report({ withClients }: { readonly withClients: boolean }): Promise<CertificateReport | undefined> {
    const { own, failures, trials, tried, isChanging } = await this.own();
    if (own.length + failures.length + trials.length === 0) return undefined;
    const nowMs = this.deps.nowMs();
    const due = withClients ? this.dueClients(nowMs) : [];
    const clients = due.slice(0, listedClients);
    return {
      nowMs,
      own,
      clients,
      moreClients: due.length - clients.length,
      unreadable: failures.flatMap(({ error, effect }) => (effect === undefined ? error.message : [])),
      faults: {
        unusable: failures.flatMap(({ path: file, error, effect }) =>
          effect === undefined ? [] : { file, reason: error.message, effect },
        ),
        failedHandshakes: trials.map(({ peer, reason }) => ({ peer, reason })),
        isChanging,
        newest: { failed: tried.map(({ peer, reason }) => ({ peer, reason })) },
      },
      issuers: withClients ? { issuers: this.clientsByIssuer() } : undefined,
    };
  }

  private clientsByIssuer(): IssuerClients[] {
    const byIssuer = new Map<string, Map<string, ClientCertificate>>();
    for (const { chain, user, address } of this.clients) {
      const { issuer, endMs } = chain[0]!;
      byIssuer.getOrInsert(issuer, new Map()).set(`${address} ${user}`, { user, address, endMs });
    }
    return [...byIssuer].map(([issuer, clients]) => ({
      issuer,
      clients: [...clients.values()].slice(0, listedClients),
      moreClients: Math.max(0, clients.size - listedClients),
    }));
  }

  private async showMetrics(): Promise<void> {
    const { own, failures, trials } = await this.own();
    const { registry } = this.deps;
    registry.forget("quorate_certificate_problems");
    for (const { path } of failures) registry.gauge("quorate_certificate_problems", path, "").set(1);
    for (const { path, peer } of trials) registry.gauge("quorate_certificate_problems", path, peer).set(1);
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

  private async readOwn(): Promise<InventoryScan> {
    const states = (await Promise.all(this.sources.map((source) => source()))).flat();
    const failures = this.lastingFailures(states);
    const changedMs = Math.max(0, ...states.map((state) => state.changedMs));
    const tried = (await Promise.all(this.trials.map((run) => run(changedMs)))).flat();
    const trials = tried.filter(({ sinceMs }) => this.hasLasted(sinceMs));
    this.logged = new Set([...this.logFailures(failures), ...this.logTrials(trials)]);
    const own = this.judgeOwn(states.flatMap(({ inUse }) => inUse ?? []));
    return { own, failures, trials, tried, isChanging: !this.hasLasted(changedMs) };
  }

  private hasLasted(sinceMs: number): boolean {
    return this.deps.nowMs() - sinceMs >= renewalMsMax;
  }

  /** Each once, although several listeners use a file. One that has never been read is not being renewed. */
  private lastingFailures(states: readonly FileState[]): readonly Failure[] {
    const lasting = states
      .flatMap(({ failure }) => failure ?? [])
      .filter(({ effect, sinceMs }) => effect === undefined || this.hasLasted(sinceMs));
    return [...new Map(lasting.map((failure) => [failure.error.message, failure])).values()];
  }

  private logFailures(failures: readonly Failure[]): readonly string[] {
    return failures.map(({ path, error }) =>
      this.logOnce("cannot use a certificate file", { file: path, error: error.message }),
    );
  }

  private logTrials(trials: readonly FailedTrial[]): readonly string[] {
    return trials.map(({ peer, reason }) =>
      this.logOnce("a new connection to a connected member fails", { peer, error: reason }),
    );
  }

  /** Returns its entry of `logged`. */
  private logOnce(text: string, fields: Record<string, string>): string {
    const entry = JSON.stringify(fields);
    if (!this.logged.has(entry)) this.deps.logger.warn("server/tls", text, fields);
    this.logged.add(entry);
    return entry;
  }

  private judgeOwn(loaded: readonly CertificateFile[]): CertificateReport["own"] {
    // Several listeners load the same file.
    const files = new Map(loaded.map((file) => [`${nameOf(file)} ${contentOf(file)}`, file]));
    const chains = [...this.clients].map(({ chain }) => chain).sort((a, b) => a[0]!.startMs - b[0]!.startMs);
    return judgeCertificates([...files.values()], chains).map(({ file, certificate, isCa, isNeeded }) => ({
      file: file.path,
      subject: certificate.subject.replaceAll("\n", ", "),
      isCa,
      isAutomatic: file.kind === "automatic",
      endMs: certificate.endMs,
      dueMs: isNeeded ? dueMs(certificate, isCa) : 0,
      awaitsFirstRenewal:
        isNeeded && livesWithinNotice(certificate) && this.first.get(nameOf(file)) === contentOf(file),
    }));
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

const contentOf = oncePerObject((file: CertificateFile) =>
  file.certificates.map((one) => one.fingerprint256).join(),
);
