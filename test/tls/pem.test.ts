/**
 * Which files of certificates and keys are accepted: all that Go's programs load. If this fails, a file that works with etcd
 * prevents a start, or two files that do not belong together do not.
 */
import { createPrivateKey, generateKeyPairSync, type KeyObject } from "node:crypto";
import { beforeAll, describe, expect, test } from "vitest";
import { type PemFile, readCertificates, readKeyPair, readPrivateKey } from "../../src/tls/pem.js";
import { type KeyPair, makeCertificates } from "../support/certificates/certificates.js";

let server: KeyPair;
let client: KeyPair;
let key: KeyObject;

beforeAll(() => {
  ({ server, client } = makeCertificates());
  key = createPrivateKey(server.key);
});

const rsa = generateKeyPairSync("rsa", { modulusLength: 1024 }).privateKey;
const file = (name: string, content: Buffer | string): PemFile => ({ name, bytes: Buffer.from(content) });
const pem = (label: string, der: Buffer): string =>
  `-----BEGIN ${label}-----\n${der.toString("base64").replace(/.{1,64}/g, "$&\n")}-----END ${label}-----\n`;
const der = (type: "sec1" | "pkcs8"): Buffer => key.export({ type, format: "der" });
const parameters = pem("EC PARAMETERS", Buffer.from("06082a8648ce3d030107", "hex"));

describe("a certificate and its key are accepted", () => {
  test.each<[string, (cert: string) => string | Buffer]>([
    ["as openssl writes them", (cert) => cert],
    ["with the line ends of Windows", (cert) => cert.replaceAll("\n", "\r\n")],
    ["with a byte-order mark", (cert) => `\ufeff${cert}`],
    ["in UTF-16, as PowerShell saves them", (cert) => Buffer.from(`\ufeff${cert}`, "utf16le")],
    ["with text around them", (cert) => `Certificate:\n  Data: -----\n${cert}\nsubject=CN = server\n`],
    ["without a line end", (cert) => cert.trimEnd()],
    ["after a block that is cut off", (cert) => `${cert.slice(0, 300)}\n${cert}`],
  ])("%s", (_title, changed) => {
    const pair = readKeyPair(
      file("crt", changed(String(server.cert))),
      file("key", changed(String(server.key))),
    );
    expect(pair.chain).toHaveLength(1);
    expect(pair.key.equals(key)).toBe(true);
  });

  test.each<[string, () => string]>([
    ["PKCS #8", () => pem("PRIVATE KEY", der("pkcs8"))],
    ["SEC 1 after its parameters", () => parameters + pem("EC PRIVATE KEY", der("sec1"))],
    ["SEC 1 with the label of PKCS #8", () => pem("PRIVATE KEY", der("sec1"))],
    ["PKCS #8 with another label", () => pem("EC PRIVATE KEY", der("pkcs8"))],
    ["the same file as the certificate", () => String(server.cert) + pem("PRIVATE KEY", der("pkcs8"))],
  ])("if the key is in %s", (_title, content) => {
    expect(readKeyPair(file("crt", server.cert), file("key", content())).key.equals(key)).toBe(true);
  });
});

test.each(["RSA PRIVATE KEY", "PRIVATE KEY"])("a key in PKCS #1 is accepted with the label %s", (label) => {
  const content = pem(label, rsa.export({ type: "pkcs1", format: "der" }));
  expect(readPrivateKey(file("key", content)).equals(rsa)).toBe(true);
});

test("all certificates of a file are read, with text between them", () => {
  const text = `0 s:CN = server\n${server.cert}---\n 1 s:CN = alice\n${client.cert}---\n`;
  expect(readCertificates(file("chain", text)).map(({ subject }) => subject)).toEqual([
    "CN=server",
    "CN=alice",
  ]);
});

describe("the error names the file and the reason", () => {
  const cut = (content: Buffer): Buffer => content.subarray(0, content.length / 2);
  test.each<[string, () => readonly [cert: Buffer | string, key: Buffer | string]]>([
    ["key: no private key: it is empty", () => [server.cert, ""]],
    ["crt: no certificate: it is empty", () => ["", server.key]],
    ["key: no private key: it is cut off or damaged", () => [server.cert, cut(server.key)]],
    ["crt: no certificate: it is cut off or damaged", () => [cut(server.cert), server.key]],
    [
      "crt: no certificate: it is in DER, not in PEM",
      () => [readCertificates(file("", server.cert))[0]!.raw, ""],
    ],
    ["key: no private key: it is not in PEM", () => [server.cert, "secret"]],
    ["crt: no certificate: it has only: PRIVATE KEY", () => [server.key, server.cert]],
    ["crt: damaged certificate: ", () => [pem("CERTIFICATE", Buffer.from("x")), server.key]],
    ["key: damaged private key", () => [server.cert, pem("PRIVATE KEY", Buffer.from("x"))]],
    [
      'key: the private key is encrypted; "openssl pkey" removes the passphrase',
      () => [
        server.cert,
        key.export({ type: "pkcs8", format: "pem", cipher: "aes-256-cbc", passphrase: "p" }),
      ],
    ],
    [
      'key: the private key is encrypted; "openssl pkey" removes the passphrase',
      () => [
        server.cert,
        key.export({ type: "sec1", format: "pem", cipher: "aes-256-cbc", passphrase: "p" }),
      ],
    ],
    [
      "key does not belong to crt: tls: private key does not match public key",
      () => [server.cert, client.key],
    ],
    [
      "key does not belong to crt: tls: private key type does not match public key type",
      () => [server.cert, rsa.export({ type: "pkcs1", format: "pem" })],
    ],
  ])("%s", (text, files) => {
    const [cert, keyContent] = files();
    expect(() => readKeyPair(file("crt", cert), file("key", keyContent))).toThrow(text);
  });
});
