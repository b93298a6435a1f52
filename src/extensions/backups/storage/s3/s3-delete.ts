/** Deletes objects in bulk, and singly where that fails. Providers without bulk deletes refuse them with all kinds of errors. */
import { DeleteObjectCommand, DeleteObjectsCommand } from "@aws-sdk/client-s3";
import { request } from "./s3-request.js";
import { contentMd5, type ObjectId } from "./s3-upload.js";

/** S3's limit for one request. */
const bulkKeysMax = 1_000;
/** One after another, the 21,600 objects of a day would take ten minutes. */
const singleRequestsMax = 16;

export async function deleteKeys(
  Bucket: string,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const rest = await deleteInBulk(Bucket, keys, signal);
  const refusals: string[] = [];
  while (rest.length > 0) {
    const group = rest.splice(0, singleRequestsMax);
    const refused = (await Promise.all(group.map((Key) => deleteOne({ Bucket, Key }, signal)))).flat();
    refusals.push(...refused);
    // The bucket is down, or allows no deletes.
    if (refused.length === group.length) break;
  }
  if (refusals.length > 0)
    throw new Error(
      `${refusals.length + rest.length} of ${keys.length} objects remain, such as ${refusals[0]}`,
    );
}

/** Returns the keys that may remain. */
async function deleteInBulk(
  Bucket: string,
  keys: readonly string[],
  abortSignal: AbortSignal,
): Promise<string[]> {
  const refused: string[] = [];
  for (let from = 0; from < keys.length; from += bulkKeysMax) {
    const batch = keys.slice(from, from + bulkKeysMax);
    try {
      const { Errors = [] } = await request((client) =>
        client.send(deleteCommand(Bucket, batch), { abortSignal }),
      );
      const named = Errors.filter(({ Code }) => Code !== "NoSuchKey").map(({ Key }) => Key ?? "");
      // A response must not make us delete any other key.
      refused.push(...(named.every((key) => batch.includes(key)) ? named : batch));
    } catch {
      return [...refused, ...keys.slice(from)];
    }
  }
  return refused;
}

/** Returns the refusal, if there is one. */
function deleteOne(object: ObjectId, abortSignal: AbortSignal): Promise<string[]> {
  return request((client) => client.send(new DeleteObjectCommand(object), { abortSignal })).then(
    () => [],
    ({ name, message }: Error) => (name === "NoSuchKey" ? [] : [`${object.Key}: ${message}`]),
  );
}

/**
 * Builds a DeleteObjects request, which must have a checksum. The SDK sends a CRC32 whatever its settings are, and other providers require
 * Content-MD5.
 */
function deleteCommand(Bucket: string, keys: readonly string[]): DeleteObjectsCommand {
  const command = new DeleteObjectsCommand({
    Bucket,
    Delete: { Objects: keys.map((Key) => ({ Key })), Quiet: true },
  });
  command.middlewareStack.add(
    (next) => (args) => {
      const { headers, body } = args.request as { headers: Record<string, string>; body: string };
      for (const name of Object.keys(headers)) if (name.includes("-checksum-")) delete headers[name];
      headers["content-md5"] = contentMd5(body);
      return next(args);
    },
    { step: "build", priority: "low" },
  );
  return command;
}
