/** The flags of a standby. */
import { join } from "node:path";
import { type FlagGroup, listFlag, secretFlag, switchFlag, textFlag } from "../../base/flags/flag-spec.js";
import type { AuthOptions, TlsOptions } from "../../client/options.js";
import { ConfigError } from "../../server/flags/config-error.js";
import { dataDirOf } from "../../server/flags/data-dir-flag.js";
import type { MemberSettings } from "../../server/flags/member-settings.js";
import {
  type CertificateSource,
  sourceOf,
  watchBundle,
  watchPair,
} from "../../server/tls/certificate-files.js";
import { watchTogether } from "../../server/tls/file-watch.js";
import { trustedCas } from "../../tls/trusted-cas.js";

export interface StandbySettings {
  /** Client URLs of the primary, or one directory with its backups. Empty without --standby-of. */
  readonly urls: readonly string[];
  readonly dataDir: string;
  /** A copy for a drill, which the primary neither waits for nor remembers. */
  readonly isPractice: boolean;
  /** --standby-forward */
  readonly forwards: boolean;
  /** --client-cert-auth */
  readonly checksClients: boolean;
  /** --auth-token-ttl */
  readonly tokenTtlMs: number;
  /** Buffers the primary's log during a full resync (ports.ts). */
  readonly logFile: string;
  /** `tls` reads the files again for each connection, so certificates can be renewed. */
  readonly connect: { readonly auth: AuthOptions | undefined; readonly tls: (() => TlsOptions) | undefined };
  /** Undefined without TLS files. */
  readonly certificateSource: CertificateSource | undefined;
}

export const standbyFlags: FlagGroup = {
  title: "Standby and failover (not in etcd)",
  flags: [
    listFlag(
      "standby-of",
      "Client URLs of the primary that this cluster replicates, or the directory or s3:// URL with its backups.",
    ),
    secretFlag("standby-user", "Login (name:password) at the other site, of a user with the role root."),
    textFlag("standby-trusted-ca-file", "CA bundle that verifies the other site's certificates."),
    textFlag("standby-cert-file", "Client certificate for the other site."),
    textFlag("standby-key-file", "Private key of --standby-cert-file."),
    switchFlag(
      "standby-forward",
      "While this cluster is not the primary, forward to it the calls that only it can answer.",
    ),
    switchFlag(
      "standby-practice",
      "This standby is a copy for a drill: it does not count for 'standby wait', and the primary does not remember it.",
    ),
  ],
};

/** Errors: ConfigError. */
export function readStandbySettings(values: MemberSettings): StandbySettings {
  const urls = values.list("standby-of");
  const dataDir = dataDirOf(values);
  const user = values.text("standby-user");
  const colon = user.indexOf(":");
  if (user !== "" && colon < 1)
    throw new ConfigError("--standby-user is a name and a password: name:password");
  const auth = user === "" ? undefined : { user: user.slice(0, colon), password: user.slice(colon + 1) };
  const isPractice = values.bool("standby-practice");
  if (isPractice && urls.length === 0) throw new ConfigError("--standby-practice needs --standby-of");
  const forwards = values.bool("standby-forward");
  if (isPractice && forwards)
    throw new ConfigError(
      "--standby-practice excludes --standby-forward: a drill must not write to the primary",
    );
  const files = {
    ca: values.text("standby-trusted-ca-file"),
    cert: values.text("standby-cert-file"),
    key: values.text("standby-key-file"),
  };
  const hasFiles = Object.values(files).some((path) => path !== "");
  // Reading the CAs of the system blocks, and later their disk may hang.
  if (files.ca === "" && (hasFiles || urls.some((url) => url.startsWith("https:")))) trustedCas();
  const watched = hasFiles ? watchTls(files) : undefined;
  return {
    urls,
    dataDir,
    logFile: join(dataDir, "member", "standby-log"),
    isPractice,
    forwards,
    checksClients: values.bool("client-cert-auth"),
    tokenTtlMs: values.number("auth-token-ttl") * 1_000,
    connect: { auth, tls: watched?.tls },
    certificateSource: watched?.source,
  };
}

/**
 * The client cannot wait for a disk, so each call returns what was read last, and has the files checked for the next one. Errors:
 * ConfigError.
 */
function watchTls(files: { readonly ca: string; readonly cert: string; readonly key: string }): {
  readonly tls: () => TlsOptions;
  readonly source: CertificateSource;
} {
  if ((files.cert === "") !== (files.key === ""))
    throw new ConfigError("--standby-cert-file and --standby-key-file belong together");
  const bundle = watchBundle(files.ca);
  const pair = files.cert === "" ? undefined : watchPair([files.cert, files.key]);
  try {
    bundle?.load();
    pair?.load();
  } catch (error) {
    throw new ConfigError((error as Error).message);
  }
  const look = watchTogether([bundle, pair]);
  const tls = (): TlsOptions => {
    void look();
    const [cert, key] = pair?.inUse?.contents ?? [];
    return { caPem: bundle?.inUse?.contents[0]?.bytes, certPem: cert?.bytes, keyPem: key?.bytes };
  };
  return { tls, source: sourceOf(look, [bundle, pair]) };
}
