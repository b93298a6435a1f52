/**
 * Decides if the revocation list revokes a chain, and closes the connections that a later list revokes. Listeners and outgoing connections
 * ask the same question.
 */

import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { inSteps } from "../../base/async/next-turn.js";
import { sharedInterval } from "../../base/async/shared-interval.js";
import type { Steps } from "../../base/async/steps.js";
import { LoggedReasons } from "../../base/logged-reasons.js";
import type { Logger } from "../../base/logger.js";
import { formatRemoteAddress } from "../../http2/server/remote-address.js";
import { oncePerText } from "../../http2/tls/client-tls.js";
import { processLoop } from "../../loop/process-loop.js";
import { hasIssued } from "../../tls/certificate-chain.js";
import type { PemFile } from "../../tls/pem.js";
import { RefusedCertificate } from "../../tls/tls-error.js";
import type { TlsConfig } from "../flags/server-config.js";
import { type LoadedFile, watchBundle } from "./certificate-files.js";
import { WatchedFiles, watchTogether } from "./file-watch.js";
import { parseRevocationLists, type RevokedSerials, verdictOn } from "./revocation-list.js";

/** While connections are open, the file is looked at this often. An idle connection causes no other look. */
const lookMs = 1_000;

export class Revocations {
  /** Never rejects. */
  readonly look: () => Promise<void>;
  readonly list: WatchedFiles<RevokedSerials>;
  /** The CA bundle, for the trusted CAs that another CA has certified. The other side need not send their certificates. */
  private readonly bundle: WatchedFiles<LoadedFile> | undefined;
  /** Gets a sentence about a certificate whose number is in the list of another CA. */
  private readonly warn: (text: string) => void;
  /** The open connections, each with its chain at the handshake. So a later bundle changes nothing for them. */
  private readonly chains = new Map<Socket, readonly X509Certificate[]>();
  /** The last list that the open connections were compared with. */
  private compared: RevokedSerials | undefined;
  private stopLooking: (() => void) | undefined;

  /** Nothing is read yet. */
  constructor(
    { crlFile, trustedCaFile }: Pick<TlsConfig, "crlFile" | "trustedCaFile">,
    private readonly log: Logger,
  ) {
    this.list = new WatchedFiles([crlFile], ([file]) => serialsIn(file!));
    this.bundle = watchBundle(trustedCaFile);
    this.look = watchTogether([this.list, this.bundle]);
    this.warn = oncePerText((text) => log.warn("server/tls", text, { "crl-file": crlFile }));
  }

  /** Loads the files at the start of a process. Errors: Error that names the file that cannot be used. */
  load(): void {
    this.bundle?.load();
    this.list.load();
  }

  /**
   * Throws an Error with etcd's text if a certificate of `chain`, or a trusted intermediate CA above it, is in the list that was read
   * last. Also throws if none has been read. Otherwise `socket` is closed as soon as a later list has one of these certificates.
   */
  admit(chain: readonly X509Certificate[], socket: Socket): void {
    const { inUse: serials, failure, paths } = this.list;
    if (serials === undefined) throw failure?.error ?? new Error(`${paths[0]} has not been read yet`);
    const all = new Set(chain);
    // The loop also visits the issuers that it adds.
    for (const certificate of all) {
      if (this.isRevoked(certificate, chain, serials))
        throw new RefusedCertificate("REVOKED", revokedText(certificate));
      for (const authority of this.bundle?.inUse?.certificates ?? [])
        if (!authority.checkIssued(authority) && hasIssued(authority, certificate)) all.add(authority);
    }
    if (!socket.destroyed) this.keep(socket, [...all]);
  }

  private isRevoked(
    certificate: X509Certificate,
    chain: readonly X509Certificate[],
    serials: RevokedSerials,
  ): boolean {
    const verdict = verdictOn(serials, certificate, { isIssuer: certificate !== chain[0] });
    if (verdict === "spared") this.warn(sparedText(certificate));
    if (verdict === "presumed revoked") this.warn(presumedText(certificate));
    return verdict === "revoked" || verdict === "presumed revoked";
  }

  private keep(socket: Socket, chain: readonly X509Certificate[]): void {
    this.chains.set(socket, chain);
    this.stopLooking ??= sharedInterval(
      lookMs,
      () => void this.look().then(() => inSteps(this.closeRevoked(), processLoop.nextStep)),
    );
    socket.once("close", () => {
      this.chains.delete(socket);
      if (this.chains.size > 0) return;
      this.stopLooking?.();
      this.stopLooking = undefined;
    });
  }

  /** A file that cannot be read leaves the list in use as it is, and so closes nothing. */
  private *closeRevoked(): Steps<void> {
    if (this.list.inUse === this.compared) return;
    this.compared = this.list.inUse;
    for (const [socket, chain] of this.chains) {
      const revoked = chain.find((certificate) => this.isRevoked(certificate, chain, this.list.inUse!));
      if (revoked !== undefined) {
        const fields = { "remote-addr": formatRemoteAddress(socket), error: revokedText(revoked) };
        this.log.warn("server/tls", "closed a connection because its certificate is revoked", fields);
        socket.destroy();
      }
      yield;
    }
  }
}

function revokedText({ serialNumber }: X509Certificate): string {
  return `transport: certificate serial ${serialNumber.toLowerCase()} revoked`;
}

function serialsIn({ name, bytes }: PemFile): RevokedSerials {
  try {
    return parseRevocationLists(bytes);
  } catch (error) {
    throw new Error(`${name}: ${(error as Error).message}`);
  }
}

function sparedText({ serialNumber }: X509Certificate): string {
  return `certificate serial ${serialNumber.toLowerCase()} is not revoked: only the list of another CA has that number. To revoke it, name it in a list of its own CA`;
}

function presumedText({ serialNumber }: X509Certificate): string {
  return `certificate serial ${serialNumber.toLowerCase()} counts as revoked: the list of another CA has that number. If that is a coincidence, add a list of its own CA to the file, in PEM. It may be empty`;
}

/**
 * Gives the revocations for an outgoing connection. While the list cannot be read, the last one stays in use: listeners then refuse
 * everybody, and a member that could not dial either would be cut off. Rejects if no list has ever been read.
 */
export function revocationsForDialing(tls: TlsConfig, log: Logger): () => Promise<Revocations | undefined> {
  if (tls.crlFile === "") return async () => undefined;
  const revocations = new Revocations(tls, log);
  try {
    revocations.load();
  } catch {
    // A member without TLS needs no list. Otherwise its listener or its first connection reports the error.
  }
  const logged = new LoggedReasons();
  return async () => {
    await revocations.look();
    const { inUse, failure } = revocations.list;
    const error = failure?.error.message;
    if (failure && inUse === undefined) throw failure.error;
    if (error === undefined) logged.forget();
    else if (logged.isNew(error))
      log.warn("server/tls", "failed to read the revocation list", { "crl-file": tls.crlFile, error });
    return revocations;
  };
}
