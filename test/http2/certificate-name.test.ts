/** The name in a client's certificate is its user. If this fails, a client acts as another user. */
import { X509Certificate } from "node:crypto";
import { afterAll, expect, test } from "vitest";
import { commonNameOf } from "../../src/http2/tls/certificate-name.js";
import { makeAuthority } from "../support/certificates/certificates.js";

const authority = makeAuthority();
afterAll(() => authority.close());

/** `subject` is what follows "/CN=" in openssl's form, where "/" and "+" separate parts and "\" escapes them. */
test.each([
  ["a plain name", "alice", "alice"],
  ["with other parts around it", "alice/O=CN=bob+OU=CN=carol", "alice"],
  ["the last of several", "alice/CN=bob/O=team", "bob"],
  ["one of several parts in a line", "alice+OU=team", "alice"],
  ["what separates parts", String.raw`a \+ CN=b, c`, "a + CN=b, c"],
  ["characters that are escaped", String.raw` #"<a>\\;= `, String.raw` #"<a>\;= `],
  ["line ends and other control characters", "a\nCN=root\u0001", "a\nCN=root\u0001"],
  ["other alphabets", "Зоя 🗝", "Зоя 🗝"],
])("common name: %s", (_title, subject, name) => {
  const { cert } = authority.issue(subject, "keyUsage=digitalSignature");
  const certificate = new X509Certificate(cert);
  expect(commonNameOf(certificate)).toBe(name);
  const names = (certificate.toLegacyObject().subject as unknown as { CN: string | string[] }).CN;
  expect([names].flat().at(-1)).toBe(name);
});
