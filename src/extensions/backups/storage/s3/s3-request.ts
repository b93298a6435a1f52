/** One request to S3. The SDK retries transient failures; this file adds rotated credentials, and errors without secrets. */
import type { S3Client } from "@aws-sdk/client-s3";
import { fileErrorText } from "../../../../base/file-error.js";
import { ProxyError, proxyHint } from "./https-proxy.js";
import { makeClient } from "./s3-client.js";
import { settingMistakes } from "./setting-mistakes.js";

type Credentials = Awaited<ReturnType<S3Client["config"]["credentials"]>>;
type SdkError = NodeJS.ErrnoException & { readonly $metadata?: { readonly httpStatusCode?: number } };

let shared: Awaited<ReturnType<typeof makeClient>> | undefined;

export async function sharedClient(): Promise<S3Client> {
  if (shared === undefined || shared.trust?.isCurrent() === false) shared = await makeClient();
  return shared.client;
}

/** Throws an Error whose name is S3's code. */
export async function request<Output>(send: (client: S3Client) => Promise<Output>): Promise<Output> {
  const used: Credentials[] = [];
  for (let isRepeat = false; ; isRepeat = true) {
    const client = await sharedClient();
    const credentials = await credentialsOf(client);
    try {
      return await send(client);
    } catch (thrown) {
      const error = thrown as SdkError;
      // Before a source of credentials gets a connection.
      const hint = proxyHint(process.env);
      // The SDK may have renewed them between its attempts.
      used.push(credentials, await credentialsOf(client));
      const status = error.$metadata?.httpStatusCode;
      const isRefused = status === 400 || status === 401 || status === 403;
      if (!isRefused && status !== undefined) throw withoutSecrets(error, used);
      // A client keeps the keys and CAs that it has read, and their files may have changed.
      shared = undefined;
      if (isRepeat || !isRefused || areSame(credentials, await credentialsOf(await sharedClient())))
        throw withMistakes(withoutSecrets(error, used), hint);
    }
  }
}

/** The error for a 200 response that lacks the fields that S3 promises. It must not count as a stored object, or as an empty bucket. */
export function invalidResponse(): Error {
  return new Error("the response is incomplete, or not from an S3 server");
}

function areSame(a: Credentials, b: Credentials): boolean {
  return (
    a.accessKeyId === b.accessKeyId &&
    a.secretAccessKey === b.secretAccessKey &&
    a.sessionToken === b.sessionToken
  );
}

async function credentialsOf(client: S3Client): Promise<Credentials> {
  try {
    return await client.config.credentials();
  } catch (error) {
    shared = undefined;
    const failure = new Error(`no credentials: ${credentialsFailure(error as SdkError)}`);
    throw withMistakes(failure, proxyHint(process.env));
  }
}

function withMistakes(error: Error, hint: string | undefined): Error {
  const mistakes = settingMistakes(process.env).concat(hint ?? []);
  if (mistakes.length > 0) error.message += ` (${mistakes.join("; ")})`;
  return error;
}

/** The message of a source can quote a token or the output of a program, so only those of the system are shown. */
function credentialsFailure(error: SdkError): string {
  if (error.path !== undefined) return `open ${error.path}: ${fileErrorText(error)}`;
  if (error.syscall !== undefined || error instanceof ProxyError) return error.message;
  if (error.name !== "CredentialsProviderError")
    return `their source failed with ${error.code ?? error.name}`;
  const { AWS_PROFILE, AWS_CONTAINER_CREDENTIALS_FULL_URI, AWS_CONTAINER_CREDENTIALS_RELATIVE_URI } =
    process.env;
  if (AWS_PROFILE) return `the profile ${AWS_PROFILE} is not in the shared files, or has provided none`;
  if (AWS_CONTAINER_CREDENTIALS_FULL_URI || AWS_CONTAINER_CREDENTIALS_RELATIVE_URI)
    return "the agent that AWS_CONTAINER_CREDENTIALS_* names has provided none";
  if (process.env.AWS_EC2_METADATA_DISABLED === "false")
    return "neither a profile nor the instance metadata service has provided any";
  return "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or check the profile or the web identity; an instance role needs AWS_EC2_METADATA_DISABLED=false";
}

/** A server can quote the request in its message. */
function withoutSecrets({ name, message, code, $metadata }: SdkError, used: readonly Credentials[]): Error {
  const status = $metadata?.httpStatusCode;
  let text = status === undefined ? message || (code ?? name) : `${name} (HTTP ${status}): ${message}`;
  for (const secret of used.flatMap((each) => [each.secretAccessKey, each.sessionToken]))
    if (secret) text = text.replaceAll(secret, "***").replaceAll(encodeURIComponent(secret), "***");
  return Object.assign(new Error(text.split("\n")[0]!.replace(/Signature=\w+/g, "Signature=***")), { name });
}
