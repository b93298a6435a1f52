/** Creates certificates for tests with openssl: an authority, a server for 127.0.0.1, and a client named "alice". */
import { execFile, execFileSync } from "node:child_process";
import { mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

export interface KeyPair {
  readonly cert: Buffer;
  readonly key: Buffer;
}

export interface Certificates {
  readonly ca: Buffer;
  readonly server: KeyPair;
  readonly client: KeyPair;
}

export interface KeyPairFiles {
  readonly cert: string;
  readonly key: string;
}

/** Paths of PEM files, to pass to a member and to its clients. */
export interface MemberTlsFiles {
  readonly ca: string;
  readonly server: KeyPairFiles;
  readonly client: KeyPairFiles;
}

export interface TlsFiles extends MemberTlsFiles {
  /** Certificates from an authority that the others do not trust. */
  readonly stranger: { readonly ca: string; readonly server: KeyPairFiles; readonly client: KeyPairFiles };
}

export async function writeTlsFiles(directory: string): Promise<TlsFiles> {
  const write = async (name: string, pem: Buffer): Promise<string> => {
    const path = join(directory, name);
    await writeFile(path, pem, { mode: 0o600 });
    return path;
  };
  const writePair = async (name: string, pair: KeyPair): Promise<KeyPairFiles> => ({
    cert: await write(`${name}.crt`, pair.cert),
    key: await write(`${name}.key`, pair.key),
  });
  const known = makeCertificates();
  const stranger = makeCertificates();
  return {
    ca: await write("ca.crt", known.ca),
    server: await writePair("server", known.server),
    client: await writePair("client", known.client),
    stranger: {
      ca: await write("stranger-ca.crt", stranger.ca),
      server: await writePair("stranger-server", stranger.server),
      client: await writePair("stranger-client", stranger.client),
    },
  };
}

export interface Authority extends Disposable {
  readonly ca: Buffer;
  /**
   * Signs a certificate for "CN=<name>", or for a whole subject such as "/O=clients"; `extension` is a line of an openssl extension file. It expires after `days`, which
   * may be a fraction. Below 0 it has expired. `key`: of an earlier certificate that is renewed.
   */
  issue(name: string, extension: string, days?: number, key?: Buffer): KeyPair;
  /** The same for tests whose clients must go on meanwhile. One certificate at a time. */
  issueLater(name: string, extension: string, days?: number): Promise<KeyPair>;
  /** Revokes these certificates and returns the revocation list in PEM. */
  revoke(pairs: readonly KeyPair[]): Buffer;
  /** Removes the authority's files. */
  close(): void;
}

const execLater = promisify(execFile);
const dayMs = 86_400_000;
/** So long that `why` says nothing about a renewal. */
const lifeDays = 365;

/** YYYYMMDDhhmmssZ */
function opensslTime(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 19).replace(/[-:T]/g, "")}Z`;
}

const newKey = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];

/** Makes a root authority, or one with a certificate that another authority has issued. */
export function makeAuthority(issued?: KeyPair): Authority {
  const folder = mkdtempDisposableSync(join(tmpdir(), "transport-tls-"));
  const at = (name: string): string => join(folder.path, name);
  const openssl = (...args: string[]): void => {
    execFileSync("openssl", args, { stdio: "ignore" });
  };
  if (issued === undefined) {
    const own = ["-keyout", at("ca.key"), "-out", at("ca.crt"), "-subj", "/CN=ca", "-days", `${lifeDays}`];
    // Python refuses a CA without a key usage.
    const usage = ["-addext", "keyUsage=critical,digitalSignature,keyCertSign,cRLSign"];
    openssl("req", "-x509", ...newKey, ...own, ...usage);
  } else {
    writeFileSync(at("ca.key"), issued.key);
    writeFileSync(at("ca.crt"), issued.cert);
  }
  const settings = {
    database: at("index"),
    certificate: at("ca.crt"),
    private_key: at("ca.key"),
    default_md: "sha256",
    default_crl_days: "2",
    serial: at("serial"),
    new_certs_dir: folder.path,
    policy: "names",
    unique_subject: "no",
  };
  const lines = Object.entries(settings).map(([name, value]) => `${name} = ${value}`);
  const names = ["[names]", "commonName = optional"];
  writeFileSync(at("ca.cnf"), ["[ca]", "default_ca = own", "[own]", ...lines, ...names].join("\n"));
  writeFileSync(at("index"), "");
  const [key, crt] = [at("issued.key"), at("issued.crt")];
  /** The two calls of openssl that write `key` and `crt`. */
  const issuing = (
    name: string,
    extension: string,
    days: number,
    renewed?: Buffer,
  ): readonly (readonly string[])[] => {
    writeFileSync(at("extension"), extension);
    if (renewed !== undefined) writeFileSync(key, renewed);
    const ofKey = renewed === undefined ? [...newKey, "-keyout", key] : ["-key", key];
    const now = Date.now();
    const times = ["-startdate", opensslTime(now - 3 * dayMs), "-enddate", opensslTime(now + days * dayMs)];
    const form = ["-batch", "-notext", "-rand_serial", "-extfile", at("extension"), "-out", crt];
    const subject = name.startsWith("/") ? name : `/CN=${name}`;
    return [
      ["req", "-new", ...ofKey, "-out", at("request"), "-utf8", "-subj", subject],
      // -preserveDN keeps the parts of the subject that the policy does not name.
      ["ca", "-config", at("ca.cnf"), ...form, ...times, "-preserveDN", "-in", at("request")],
    ];
  };
  const readIssued = (): KeyPair => ({ cert: readFileSync(crt), key: readFileSync(key) });
  return {
    ca: readFileSync(at("ca.crt")),
    issue(name, extension, days = lifeDays, renewed) {
      for (const call of issuing(name, extension, days, renewed)) openssl(...call);
      return readIssued();
    },
    async issueLater(name, extension, days = lifeDays) {
      for (const call of issuing(name, extension, days)) await execLater("openssl", call);
      return readIssued();
    },
    revoke(pairs) {
      for (const { cert } of pairs) {
        writeFileSync(at("revoked"), cert);
        openssl("ca", "-config", at("ca.cnf"), "-revoke", at("revoked"));
      }
      openssl("ca", "-config", at("ca.cnf"), "-gencrl", "-out", at("crl"));
      return readFileSync(at("crl"));
    },
    close: folder.remove,
    [Symbol.dispose]: folder.remove,
  };
}

export function makeCertificates(): Certificates {
  using authority = makeAuthority();
  const server = authority.issue("server", "subjectAltName=IP:127.0.0.1,DNS:localhost");
  const client = authority.issue("alice", "extendedKeyUsage=clientAuth");
  return { ca: authority.ca, server, client };
}
