/** A URL or a setting is invalid, or a request to a bucket has failed. The text has no secret. */
export class BucketError extends Error {
  override readonly name = "BucketError";
}
