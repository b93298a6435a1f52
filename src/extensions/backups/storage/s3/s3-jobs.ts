/** The operations on a bucket, in the backup thread. None of them is conditional, because some providers refuse that. */
import {
  GetObjectCommand,
  ListMultipartUploadsCommand,
  type ListMultipartUploadsRequest,
  ListObjectsV2Command,
  type ListObjectsV2Request,
} from "@aws-sdk/client-s3";
import type { S3Job, Upload } from "../thread/jobs.js";
import { deleteKeys } from "./s3-delete.js";
import { invalidResponse, request, sharedClient } from "./s3-request.js";
import { abortUpload, type ObjectId, upload } from "./s3-upload.js";

export async function* runS3Job(
  job: S3Job,
  Bucket: string,
  input: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<unknown> {
  switch (job.kind) {
    case "check":
      return await sharedClient();
    case "put":
      return await upload({ Bucket, Key: job.key }, input, job.sizeBytesMax, signal);
    case "get":
      return yield* download({ Bucket, Key: job.key }, signal);
    case "list":
      return yield* list({ Bucket, Prefix: job.prefix, StartAfter: job.after, Delimiter: "/" }, signal);
    case "delete":
      return await deleteKeys(Bucket, job.keys, signal);
    case "listUploads":
      // With a prefix, MinIO finds only the uploads of exactly that key.
      return yield* listUploads({ Bucket }, signal);
    case "abortUpload":
      return await abortUpload({ Bucket, Key: job.upload.key, UploadId: job.upload.id });
  }
}

/** Resumes after a broken connection. Only attempts that bring no byte count towards the limit. */
async function* download(object: ObjectId, abortSignal: AbortSignal): AsyncGenerator<Uint8Array> {
  const get = (Range?: string) =>
    request((client) => client.send(new GetObjectCommand({ ...object, Range }), { abortSignal }));
  let response = await get();
  const { ETag, ContentLength } = response;
  let offset = 0;
  for (let attempts = 1; ; attempts++) {
    try {
      for await (const chunk of response.Body as AsyncIterable<Uint8Array>) {
        offset += chunk.length;
        attempts = 0;
        yield chunk;
      }
      return;
    } catch (error) {
      if (offset === ContentLength) return;
      if (attempts >= (await (await sharedClient()).config.maxAttempts()))
        throw new Error(`the download broke off after ${offset} bytes: ${(error as Error).message}`);
    }
    response = await get(`bytes=${offset}-`);
    if (response.ETag !== ETag) throw new Error("the object was replaced during its download");
    if (offset > 0 && !response.ContentRange?.startsWith(`bytes ${offset}-`)) throw invalidResponse();
  }
}

async function* list(first: ListObjectsV2Request, abortSignal: AbortSignal): AsyncGenerator<string[]> {
  for (let input = first; ;) {
    const page = await request((client) => client.send(new ListObjectsV2Command(input), { abortSignal }));
    yield (page.Contents ?? []).map(({ Key }) => Key!);
    if (page.IsTruncated === false) return;
    const ContinuationToken = page.NextContinuationToken;
    if (!ContinuationToken || ContinuationToken === input.ContinuationToken) throw invalidResponse();
    input = { ...first, ContinuationToken };
  }
}

async function* listUploads(
  first: ListMultipartUploadsRequest,
  abortSignal: AbortSignal,
): AsyncGenerator<Upload> {
  for (let input = first; ;) {
    const page = await request((client) =>
      client.send(new ListMultipartUploadsCommand(input), { abortSignal }),
    );
    for (const { Key, UploadId } of page.Uploads ?? []) yield { key: Key!, id: UploadId! };
    if (!page.IsTruncated) return;
    const { NextKeyMarker: KeyMarker, NextUploadIdMarker: UploadIdMarker } = page;
    if (KeyMarker === input.KeyMarker && UploadIdMarker === input.UploadIdMarker) throw invalidResponse();
    input = { ...first, KeyMarker, UploadIdMarker };
  }
}
