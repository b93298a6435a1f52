/** Uploads a stream of unknown length with the memory of two parts: one is sent while the other fills. */
import { createHash, randomUUID } from "node:crypto";
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  HeadObjectCommand,
  PutObjectCommand,
  UploadPartCommand,
} from "@aws-sdk/client-s3";
import { invalidResponse, request } from "./s3-request.js";

export interface ObjectId {
  readonly Bucket: string;
  readonly Key: string;
}

interface UploadId extends ObjectId {
  readonly UploadId: string;
}

/** S3's limits on the parts of an upload. */
const partBytesMin = 5 * 1024 * 1024;
const partsMax = 10_000;

/** The metadata that tells the object of this upload from an earlier one with its key. */
const markName = "upload";

export async function upload(
  object: ObjectId,
  content: AsyncIterable<Uint8Array>,
  sizeBytesMax: number,
  abortSignal: AbortSignal,
): Promise<void> {
  // The size is an estimate, so half of the parts are spare.
  const partBytes = Math.max(partBytesMin, Math.ceil((2 * sizeBytesMax) / partsMax));
  const parts = partsOf(content, partBytes);
  let part = (await parts.next()).value ?? new Uint8Array(0);
  if (part.length < partBytes) {
    const input = { ...object, ...bodyOf(part) };
    tagOf(await request((client) => client.send(new PutObjectCommand(input), { abortSignal })));
    return;
  }

  const mark = randomUUID();
  const marked = { ...object, Metadata: { [markName]: mark } };
  const { UploadId } = await request((client) =>
    client.send(new CreateMultipartUploadCommand(marked), { abortSignal }),
  );
  if (!UploadId) throw invalidResponse();
  const id = { ...object, UploadId };
  try {
    const sent: CompletedPart[] = [];
    for (;;) {
      const [stored, next] = await Promise.all([
        sendPart(id, sent.length + 1, part, abortSignal),
        parts.next(),
      ]);
      sent.push(stored);
      if (next.done) break;
      part = next.value;
    }
    await complete(id, sent, mark, abortSignal);
  } catch (error) {
    // If this fails too, `discardUnfinished` finds the upload later.
    await abortUpload(id).catch(() => {});
    throw error;
  }
}

export async function abortUpload(id: UploadId): Promise<void> {
  await request((client) => client.send(new AbortMultipartUploadCommand(id))).catch((error: Error) => {
    if (error.name !== "NoSuchUpload") throw error;
  });
}

/** The server checks it, and buckets with Object Lock require it. */
export function contentMd5(body: Uint8Array | string): string {
  return createHash("md5").update(body).digest("base64");
}

function bodyOf(Body: Uint8Array) {
  return { Body, ContentMD5: contentMd5(Body) };
}

function tagOf({ ETag }: { readonly ETag?: string | undefined }): string {
  if (!ETag) throw invalidResponse();
  return ETag;
}

/** All but the last have `partBytes`, which some providers require. A part is overwritten by the second one after it. */
async function* partsOf(
  content: AsyncIterable<Uint8Array>,
  partBytes: number,
): AsyncGenerator<Uint8Array, undefined> {
  // A small object touches only the first pages.
  let filling = Buffer.allocUnsafeSlow(partBytes);
  let other: typeof filling | undefined;
  let used = 0;
  for await (const chunk of content) {
    for (let from = 0; from < chunk.length;) {
      const count = Math.min(chunk.length - from, partBytes - used);
      filling.set(chunk.subarray(from, from + count), used);
      from += count;
      used += count;
      if (used < partBytes) continue;
      yield filling;
      [filling, other, used] = [other ?? Buffer.allocUnsafeSlow(partBytes), filling, 0];
    }
  }
  if (used > 0) yield filling.subarray(0, used);
}

async function sendPart(
  id: UploadId,
  PartNumber: number,
  part: Uint8Array,
  abortSignal: AbortSignal,
): Promise<CompletedPart> {
  const input = { ...id, PartNumber, ...bodyOf(part) };
  return {
    PartNumber,
    ETag: tagOf(await request((client) => client.send(new UploadPartCommand(input), { abortSignal }))),
  };
}

/**
 * S3 sends the status 200 before it knows the result, and the SDK overlooks some errors that follow, so only an ETag proves success. And a
 * failure proves nothing: after a lost response, the retry finds no such upload. Then the object itself decides.
 */
async function complete(
  id: UploadId,
  Parts: CompletedPart[],
  mark: string,
  abortSignal: AbortSignal,
): Promise<void> {
  const input = { ...id, MultipartUpload: { Parts } };
  const send = () =>
    request((client) => client.send(new CompleteMultipartUploadCommand(input), { abortSignal })).then(tagOf);
  try {
    await send().catch(send);
  } catch (error) {
    const object = { Bucket: id.Bucket, Key: id.Key };
    const found = await request((client) =>
      client.send(new HeadObjectCommand(object), { abortSignal }),
    ).catch(() => undefined);
    if (found?.Metadata?.[markName] !== mark) throw error;
  }
}
