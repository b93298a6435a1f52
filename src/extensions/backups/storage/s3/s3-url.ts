import { BucketError } from "./bucket-error.js";

export interface S3Url {
  readonly bucket: string;
  /** Empty, or with a final "/". */
  readonly folder: string;
}

/**
 * Parses s3://bucket/prefix. The prefix is literal, as in the AWS CLI: "%20" is not a space. No error quotes the URL, because a wrong one may
 * contain a secret.
 */
export function parseS3Url(url: string): S3Url {
  const invalid = (reason: string): Error => new BucketError(`invalid bucket URL: ${reason}`);
  const [scheme = "", empty, bucket = "", ...path] = url.split("/");
  if (scheme.toLowerCase() !== "s3:" || empty !== "") throw invalid("expected s3://bucket/prefix");
  if (/[:@]/.test(bucket) || url.includes("?"))
    throw invalid(
      "it takes no host, credentials or options; set AWS_ENDPOINT_URL and the other AWS_* variables",
    );
  if (!/^[a-z\d][\w.-]*$/i.test(bucket)) throw invalid('expected a bucket name after "s3://"');
  if (path.at(-1) === "") path.pop();
  // Servers and proxies normalise such paths in different ways, and XML cannot list control characters.
  if (path.some((part) => /^\.{0,2}$|\p{Cc}/u.test(part)))
    throw invalid('the prefix must not contain "//", a folder "." or "..", or a control character');
  return { bucket, folder: path.map((part) => `${part}/`).join("") };
}
