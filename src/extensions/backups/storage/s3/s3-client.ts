/** Configures the SDK from the `AWS_*` variables and the shared files. It runs in the backup thread, which has its own environment. */
import { S3Client } from "@aws-sdk/client-s3";
import { defaultProvider } from "@aws-sdk/credential-provider-node";
import { getProfileName, parseKnownFiles } from "@smithy/core/config";
import { loadPem } from "../../../../tls/pem.js";
import { type Trust, trustedCas, trustIn } from "../../../../tls/trusted-cas.js";
import { proxyAgent } from "./https-proxy.js";

/** A connection is closed after this time without a byte. A transfer that progresses may take any time. */
const silentMsMax = 15_000;

/** The SDK would print its warnings between the lines of the log, with whatever a source of credentials has said. */
const silent = { debug() {}, info() {}, warn() {}, error() {} };

const { env } = process;

/** Reads all files again. Makes no request. */
export async function makeClient(): Promise<{
  readonly client: S3Client;
  readonly trust: Trust | undefined;
}> {
  // The SDK asks the instance metadata service in several places, and only this variable stops them all.
  env.AWS_EC2_METADATA_DISABLED = String(booleanIn("AWS_EC2_METADATA_DISABLED") ?? true);
  // With the SDK's three attempts, a short burst of errors would cost the upload of a whole snapshot.
  env.AWS_MAX_ATTEMPTS ||= "5";
  if (!/^[1-9]\d*$/.test(env.AWS_MAX_ATTEMPTS))
    throw new Error("AWS_MAX_ATTEMPTS must be a positive integer");
  // A Secret that was made from a file often ends with one. The server could only say that the signature is wrong.
  for (const name of ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"])
    if (/[\r\n]/.test(env[name] ?? "")) throw new Error(`${name} contains a line break`);
  const profile = (await parseKnownFiles({ ignoreCache: true }))[getProfileName({})] ?? {};
  const caFile = env.AWS_CA_BUNDLE || profile.ca_bundle;
  const trust = caFile ? trustIn(loadPem(caFile)) : undefined;
  const ca = (trust?.authorities ?? trustedCas()).map(String);
  const tls = { timeout: silentMsMax, ca, allowPartialTrustChain: true };
  const requestHandler = {
    connectionTimeout: silentMsMax,
    socketTimeout: silentMsMax,
    httpAgent: { timeout: silentMsMax },
    httpsAgent: proxyAgent(env, tls) ?? tls,
  };
  const client = new S3Client({
    region: env.AWS_REGION || env.AWS_DEFAULT_REGION || profile.region || "us-east-1",
    followRegionRedirects: true,
    // Other providers refuse the SDK's checksums, or store its trailers as data. Content-MD5 works with all.
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    // For that header, the SDK would open a connection that knows nothing of the CAs.
    expectContinueHeader: false,
    logger: silent,
    requestHandler,
    // STS inherits the handler, but single sign-on would not. The agents of a container or an instance are always asked directly.
    credentialDefaultProvider: (init) => defaultProvider({ ...init, clientConfig: { requestHandler } }),
  });
  const endpoint = await client.config.serviceConfiguredEndpoint?.();
  if (endpoint && !(/^https?:\/\/[^@]+$/i.test(endpoint) && URL.canParse(endpoint)))
    throw new Error(
      "the endpoint (AWS_ENDPOINT_URL) must be a URL such as https://host:port, without credentials or quotes",
    );
  client.config.forcePathStyle = booleanIn("AWS_S3_FORCE_PATH_STYLE") ?? Boolean(endpoint);
  return { client, trust };
}

function booleanIn(variable: string): boolean | undefined {
  const value = env[variable]?.toLowerCase();
  if (!value) return undefined;
  if (value !== "true" && value !== "false") throw new Error(`${variable} must be "true" or "false"`);
  return value === "true";
}
