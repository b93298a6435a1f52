/**
 * `etcd --check-config`: runs the steps of a start that only read, and continues after a problem. It writes nothing, takes no lock and
 * contacts nobody, so it works beside the running member.
 */
import { existsSync } from "node:fs";
import { isIP } from "node:net";
import { UsageError } from "../../base/flags/arguments.js";
import { silentLogger } from "../../base/logger.js";
import { withoutCredentials } from "../../base/text/shown-arguments.js";
import { stateOfDataDir } from "../data-dir/data-dir.js";
import { buildServerConfig } from "../flags/build-config.js";
import { buildTls, buildTlsPolicy } from "../flags/build-tls.js";
import { ConfigError } from "../flags/config-error.js";
import { dataDirOf, separateWalDirOf } from "../flags/data-dir-flag.js";
import { shadowedVariables } from "../flags/environment.js";
import { FlagTable } from "../flags/flag-table.js";
import { configFileOf, type LoadSources, readArguments, readSettings } from "../flags/load-config.js";
import { buildLogConfig } from "../flags/log-config.js";
import { MemberSettings, type Notice } from "../flags/member-settings.js";
import { listenFlags } from "../flags/open-ports.js";
import type { ServerConfig } from "../flags/server-config.js";
import { isUnix, usesTls } from "../flags/urls.js";
import { nodeClock } from "../process/node-clock.js";
import { parseInitialCluster, verifyCluster } from "../start/discovery/initial-cluster.js";
import { surveyOptions } from "../start/peer-calls.js";
import { systemResolver } from "../tls/address-check.js";
import { selfSignedYears } from "../tls/auto-tls.js";
import { CertificateRules } from "../tls/certificate-rules.js";
import { dialTls, listenTls } from "../tls/tls.js";
import { readTokenConfig } from "../token-config.js";
import { Checker } from "./checker.js";
import { strayVariables } from "./stray-variables.js";

const sides = ["client", "peer"] as const;

/** Returns the problems, one line for each. */
export async function checkConfig(sources: LoadSources): Promise<readonly string[]> {
  const problems = new Set<string>();
  try {
    await findProblems(sources, problems);
  } catch (error) {
    // Without the whole command line or file, further checks would judge defaults.
    if (!(error instanceof UsageError || error instanceof ConfigError)) throw error;
    problems.add(error.message);
  }
  return [...problems].map((problem) => withoutCredentials(problem).replaceAll("\n", ". "));
}

async function findProblems(sources: LoadSources, problems: Set<string>): Promise<void> {
  const { environment } = sources;
  const given = new MemberSettings(new FlagTable(sources.extensions));
  readArguments(sources.args, given);
  const configFile = configFileOf(given, environment);
  for (const variable of configFile ? [] : shadowedVariables(environment, given))
    problems.add(`both the variable ${variable} and its flag are set; remove one of them`);
  const notices: Notice[] = [];
  const values = await readSettings(given, environment, notices, ({ message }) => problems.add(message));
  for (const notice of notices) if ("config-file-key" in notice.fields) problems.add(unknownKeyText(notice));
  for (const problem of strayVariables(environment, values)) problems.add(problem);
  for (const problem of await checkSettings(values, { ...sources, configFile })) problems.add(problem);
}

function unknownKeyText({ fields }: Notice): string {
  const remedy = fields["did-you-mean"] ? `did you mean ${fields["did-you-mean"]}?` : "remove it";
  return `no member reads the key ${fields["config-file-key"]} of the configuration file; ${remedy}`;
}

async function checkSettings(
  values: MemberSettings,
  context: LoadSources & { readonly configFile: string },
): Promise<ReadonlySet<string>> {
  const checker = new Checker(dataDirOf(values));
  const isNew = await checkDirectories(values, checker);
  await checker.passes(() =>
    checkBootstrap(buildServerConfig(values, { ...context, extensions: [] }), isNew),
  );
  for (const flag of sides.flatMap((side) => listenFlags(values, side)))
    for (const { host } of values.urls(flag).filter((url) => !isUnix(url) && isIP(url.host) !== 0))
      await checker.listenAddress(flag, host);
  for (const side of sides) await checker.passes(() => checkTls(values, { ...context, side }, checker));
  checker.keyPair("discovery-cert", values.text("discovery-cert"), values.text("discovery-key"));
  checker.bundle("discovery-cacert", values.text("discovery-cacert"));
  await checker.passes(() =>
    readTokenConfig(values.text("auth-token"), { clock: nodeClock, logger: silentLogger }),
  );
  for (const { configure, check } of context.extensions)
    if (await checker.passes(() => configure(values))) await checker.passes(() => check?.(values, checker));
  return checker.problems;
}

/** Returns true if the member is known to have no data. */
async function checkDirectories(values: MemberSettings, checker: Checker): Promise<boolean> {
  const [dataDir, walDir] = [dataDirOf(values), separateWalDirOf(values)];
  let isNew = false;
  if (checker.directory("data-dir", dataDir))
    await checker.passes(() => {
      isNew = !existsSync(dataDir) || stateOfDataDir(dataDir) === "empty";
    });
  if (walDir !== undefined) checker.directory("wal-dir", walDir);
  await checker.passes(() => {
    for (const output of buildLogConfig(values).outputs)
      if (output !== "stderr" && output !== "stdout") checker.outputFile("log-outputs", output);
  });
  return isNew;
}

/** A member with data starts with any --initial-cluster, unless it is self-managed. Errors: ConfigError. */
async function checkBootstrap(config: ServerConfig, isNew: boolean): Promise<void> {
  const { state, initialCluster } = config.bootstrap;
  if (state === "auto") surveyOptions(config);
  if (state === "auto" || !isNew || initialCluster === "") return;
  const cluster = parseInitialCluster(initialCluster);
  const urls = [...config.advertisePeerUrls, ...(cluster.get(config.name) ?? [])];
  // DNS is not asked, so a host name may stand for any of these hosts.
  const hosts = urls.map(({ host }) => host);
  await verifyCluster(config, cluster, async (host) => (isIP(host) === 0 ? hosts : [host]));
}

/** First each file by itself, so that all are reported; then together, as the ports use them. Errors: ConfigError. */
function checkTls(
  values: MemberSettings,
  context: { readonly configFile: string; readonly side: "client" | "peer" },
  checker: Checker,
): void {
  const { side } = context;
  const tls = buildTls(values, side);
  if (tls.autoTls) return void selfSignedYears(buildTlsPolicy(values, context), side);
  const prefix = side === "peer" ? "peer-" : "";
  const deps = { log: silentLogger, resolver: systemResolver };
  const before = checker.problems.size;
  checker.keyPair(`${prefix}cert-file`, tls.certFile, tls.keyFile);
  checker.keyPair(`${prefix}client-cert-file`, tls.clientCertFile, tls.clientKeyFile);
  checker.bundle(`${prefix}trusted-ca-file`, tls.trustedCaFile);
  checker.read(`${side}-crl-file`, () => new CertificateRules(tls, { checksAddress: false }, deps).check());
  if (checker.problems.size > before) return;
  const policy = buildTlsPolicy(values, context);
  if (side === "peer") dialTls(tls, policy, silentLogger);
  const secure = listenFlags(values, side)
    .flatMap((flag) => values.urls(flag))
    .find(usesTls);
  if (secure) listenTls(tls, policy, { url: secure.text, endpoint: side, alsoPlain: false }, deps);
}
