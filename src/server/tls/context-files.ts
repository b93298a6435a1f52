/** The secure context of a listener or a dialer. Its key pair and its CA bundle each take effect by themselves. */
import type { X509Certificate } from "node:crypto";
import type { SecureContext, SecureContextOptions } from "node:tls";
import { LoggedReasons } from "../../base/logged-reasons.js";
import type { Logger } from "../../base/logger.js";
import { clientContext } from "../../http2/tls/tls-context.js";
import { tlsErrorText } from "../../tls/tls-error.js";
import { type Trust, trustedCas, trustIn } from "../../tls/trusted-cas.js";
import {
  type CertificateSource,
  type FileState,
  type LoadedFile,
  type LoadedPair,
  sourceOf,
  watchBundle,
  watchPair,
} from "./certificate-files.js";
import { type WatchedFiles, watchTogether } from "./file-watch.js";

interface ContextOptions {
  /** The files of the certificate and its key; empty if there are none. */
  readonly pair: readonly string[];
  readonly trustedCaFile: string;
  readonly autoTls: boolean;
  /** The other side needs a certificate of a CA in `trustedCaFile`, or without that file, of one that the system trusts. */
  readonly verifies: boolean;
  readonly common: SecureContextOptions;
  /** Throws for an own certificate that must not be used. */
  readonly checkOwn?: ((certificate: X509Certificate) => void) | undefined;
}

interface TlsContext {
  readonly options: SecureContextOptions;
  readonly context: SecureContext;
  readonly trusted: readonly X509Certificate[] | undefined;
  readonly pair: LoadedPair | undefined;
  readonly bundle: LoadedFile | undefined;
  /** The CAs that `bundle` trusts. At another time, the same files may give another context. */
  readonly trust: Trust | undefined;
}

export class ContextFiles {
  readonly source: CertificateSource;
  private readonly pair: WatchedFiles<LoadedPair> | undefined;
  private readonly bundle: WatchedFiles<LoadedFile> | undefined;
  private readonly logged = new LoggedReasons();
  private readonly look: () => Promise<void>;
  /** A member dials an absent one every second. With the CAs of the system, a context takes 30 ms to create. */
  private made: TlsContext | undefined;

  /** Reads the files, and blocks meanwhile. Errors: Error that names the file that cannot be used. */
  constructor(
    private readonly options: ContextOptions,
    private readonly log: Logger,
  ) {
    const { pair, autoTls } = options;
    const kind = autoTls ? "automatic" : "chain";
    this.pair = pair.length === 0 ? undefined : watchPair(pair, kind, (one) => this.check(one));
    this.bundle = watchBundle(options.trustedCaFile);
    this.pair?.load();
    this.bundle?.load();
    this.look = watchTogether([this.pair, this.bundle]);
    const source = sourceOf(this.look, [this.pair, this.bundle]);
    // A start makes an automatic certificate again if it is gone. Deleting it is how it is renewed.
    this.source = autoTls
      ? async () => (await source()).map((one) => (isGone(one) ? { ...one, failure: undefined } : one))
      : source;
  }

  /** Looks at the disk first, and logs why a file cannot be used, each reason once. */
  async latest(): Promise<TlsContext> {
    await this.look();
    if (!this.pair?.failure && !this.bundle?.failure) this.logged.forget();
    const [certFile, keyFile] = this.options.pair;
    this.warnOf(this.pair, { "cert-file": certFile, "key-file": keyFile });
    this.warnOf(this.bundle, { "trusted-ca-file": this.options.trustedCaFile });
    return this.current();
  }

  /** The context for the files in use, and the time of the call. It is the same object until one of them makes a difference. */
  current(): TlsContext {
    const [pair, bundle, { made }] = [this.pair?.inUse, this.bundle?.inUse, this];
    if (made && made.pair === pair && made.bundle === bundle && (made.trust?.isCurrent() ?? true))
      return made;
    const trust = bundle && trustIn(bundle.contents[0]!);
    const trusted = this.options.verifies ? (trust?.authorities ?? trustedCas()) : undefined;
    const options = { ...this.optionsOf(pair), ...(trusted && { ca: trusted.map(String) }) };
    this.made = { options, context: clientContext(options, trusted), trusted, pair, bundle, trust };
    return this.made;
  }

  private warnOf(
    watched: WatchedFiles<unknown> | undefined,
    files: Record<string, string | undefined>,
  ): void {
    if (watched?.failure === undefined) return;
    const error = watched.failure.error.message;
    if (this.logged.isNew(error))
      this.log.warn("server/tls", "failed to read new certificates", { ...files, error });
  }

  /** OpenSSL refuses some pairs that can be parsed, such as one with a short key. */
  private check(pair: LoadedPair): void {
    this.options.checkOwn?.(pair.certificates[0]!);
    try {
      clientContext(this.optionsOf(pair), []);
    } catch (error) {
      throw new Error(`${this.options.pair.join(", ")}: ${tlsErrorText(error as Error)}`);
    }
  }

  private optionsOf(pair: LoadedPair | undefined): SecureContextOptions {
    const { common } = this.options;
    if (pair === undefined) return common;
    return {
      ...common,
      cert: pair.certificates.join(""),
      key: pair.key.export({ type: "pkcs8", format: "pem" }),
    };
  }
}

function isGone({ failure }: FileState): boolean {
  return (failure?.error.cause as NodeJS.ErrnoException | undefined)?.code === "ENOENT";
}
