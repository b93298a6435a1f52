/** Collects the problems of a configuration, and judges the files and addresses that it names. Nothing here writes or connects. */

import type { X509Certificate } from "node:crypto";
import { accessSync, constants, existsSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { fileErrorText } from "../../base/file-error.js";
import { timestampText } from "../../base/text/quantities.js";
import { ConfigError } from "../flags/config-error.js";
import { hasAddress } from "../network/has-address.js";
import { watchBundle, watchPair } from "../tls/certificate-files.js";
import { datedCertificate } from "../tls/expiry.js";

/** In each method, `flag` is the name of the setting without dashes. An empty path is not judged. */
export class Checker {
  readonly problems = new Set<string>();

  /** A start creates `dataDir`, so other files may be named in it before it exists. */
  constructor(private readonly dataDir: string) {}

  /** Runs a step of a start. Its ConfigError becomes a problem, and the result is then false. */
  async passes(step: () => unknown): Promise<boolean> {
    try {
      await step();
      return true;
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      this.problems.add(error.message);
      return false;
    }
  }

  /** Returns what `read` returns. Any error of it is a problem of `flag`. */
  read<Value>(flag: string, read: () => Value): Value | undefined {
    try {
      return read();
    } catch (error) {
      this.add(flag, (error as Error).message);
      return undefined;
    }
  }

  /** An own certificate must match its key, and be valid now. */
  keyPair(flag: string, certFile: string, keyFile: string): void {
    if (certFile === "" || keyFile === "") return;
    const own = this.read(flag, () => watchPair([certFile, keyFile]).load())?.certificates[0];
    if (own === undefined || isValidNow(own)) return;
    const remedy =
      Date.now() < datedCertificate(own).startMs ? "the clock of its issuer or of this host" : "the clock";
    this.add(flag, `${certFile} ${validityText(own)}; renew it, or correct ${remedy}`);
  }

  /** One valid CA is enough: during a rotation, a bundle also has the old one. */
  bundle(flag: string, path: string): void {
    const cas = this.read(flag, () => watchBundle(path)?.load())?.certificates;
    if (cas === undefined || cas.some(isValidNow)) return;
    const newest = cas.reduce((a, b) => (datedCertificate(b).endMs > datedCertificate(a).endMs ? b : a));
    this.add(
      flag,
      `${path} has no valid CA: its newest ${validityText(newest)}; add one, or correct the clock`,
    );
  }

  /** The port is not tried, because a running member has it. */
  async listenAddress(flag: string, host: string): Promise<void> {
    if (host === "localhost" || (await hasAddress(host))) return;
    this.add(flag, `this host does not have the address ${host}; name one of its own, or 0.0.0.0`);
  }

  /** Returns whether this user can write in `path`, or create it with its parents. */
  directory(flag: string, path: string): boolean {
    let existing = resolve(path);
    while (!existsSync(existing)) existing = dirname(existing);
    const reason = statSync(existing).isDirectory()
      ? denial(existing, constants.R_OK | constants.W_OK | constants.X_OK)
      : `${existing} is not a directory`;
    if (reason !== undefined) this.cannotWrite(flag, path, reason);
    return reason === undefined;
  }

  /** A file that a start creates if it is missing, but not its directory. */
  outputFile(flag: string, path: string): void {
    if (path === "") return;
    const parent = dirname(resolve(path));
    if (!existsSync(path) && parent === resolve(this.dataDir)) return;
    const found = existsSync(path) ? statSync(path) : undefined;
    if (found?.isDirectory()) this.cannotWrite(flag, path, "it is a directory");
    const reason = found ? denial(path, constants.W_OK) : denial(parent, constants.W_OK | constants.X_OK);
    if (reason !== undefined) this.cannotWrite(flag, path, reason);
  }

  private cannotWrite(flag: string, path: string, reason: string): void {
    this.add(
      flag,
      `this user cannot write ${path} (${reason}); create it for the member's user, or name another`,
    );
  }

  private add(flag: string, problem: string): void {
    this.problems.add(`--${flag}: ${problem}`);
  }
}

function denial(path: string, mode: number): string | undefined {
  try {
    accessSync(path, mode);
    return undefined;
  } catch (error) {
    return `${path}: ${fileErrorText(error)}`;
  }
}

function isValidNow(certificate: X509Certificate): boolean {
  const { startMs, endMs } = datedCertificate(certificate);
  return startMs <= Date.now() && Date.now() <= endMs;
}

function validityText(certificate: X509Certificate): string {
  const { startMs, endMs } = datedCertificate(certificate);
  const fault =
    Date.now() < startMs
      ? `is not valid before ${timestampText(startMs)}`
      : `expired at ${timestampText(endMs)}`;
  return `${fault}, and this host's clock says ${timestampText(Date.now())}`;
}
