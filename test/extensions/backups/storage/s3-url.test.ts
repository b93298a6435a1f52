import { expect, test } from "vitest";
import { parseS3Url } from "../../../../src/extensions/backups/storage/s3/s3-url.js";

test.each([
  ["s3://bucket", ""],
  ["s3://bucket/", ""],
  ["S3://bucket/a/b/", "a/b/"],
  ["s3://bucket/a b+c%20", "a b+c%20/"],
])("%s names the folder %j", (url, folder) => {
  expect(parseS3Url(url)).toEqual({ bucket: "bucket", folder });
});

test.each([
  "gs://bucket",
  "s3://",
  "s3:///a",
  "s3://host:9000/bucket",
  "s3://id:hidden/x@bucket",
  "s3://bucket/a?key=hidden",
  "s3://bucket//a",
  "s3://bucket/a/../b",
  "s3://bucket/a\r",
])("%j is refused, and not quoted", (url) => {
  expect(() => parseS3Url(url)).toThrow(/^invalid bucket URL: (?!.*hidden)/);
});
