/** Writes a certificate and its key as PKCS #12 (RFC 7292), the only format in which browsers import a client certificate. */
import { createHash, createHmac, type KeyObject, randomBytes, type X509Certificate } from "node:crypto";
import { encodeDer as element, objectId, sequence, DerTag as Tag } from "./der.js";

/** Object identifiers in DER, as hexadecimal text. */
const Id = {
  data: "2a864886f70d010701",
  shroudedKeyBag: "2a864886f70d010c0a0102",
  certBag: "2a864886f70d010c0a0103",
  x509Certificate: "2a864886f70d01091601",
  friendlyName: "2a864886f70d010914",
  localKeyId: "2a864886f70d010915",
  sha256: "608648016503040201",
} as const;

/** OpenSSL's default. More would only help a password that can be guessed. */
const iterations = 2048;

const octets = (bytes: Buffer): Buffer => element(Tag.OctetString, bytes);
const explicit = (content: Buffer): Buffer => element(0xa0, content);
const data = (content: Buffer): Buffer => sequence(objectId(Id.data), explicit(octets(content)));
const utf16 = (text: string): Buffer => Buffer.from(text, "utf16le").swap16();

interface Pkcs12Content {
  /** What the browser calls the certificate. */
  readonly name: string;
  readonly certificate: X509Certificate;
  readonly privateKey: KeyObject;
  /** It must be random, because deriving a key from it is cheap. */
  readonly password: string;
}

/** The algorithms are those that OpenSSL 3 chooses: AES-256 and SHA-256. */
export function writePkcs12({ name, certificate, privateKey, password }: Pkcs12Content): Buffer {
  const attribute = (id: string, value: Buffer): Buffer => sequence(objectId(id), element(Tag.Set, value));
  const attributes = [
    attribute(Id.friendlyName, element(Tag.BmpString, utf16(name))),
    attribute(Id.localKeyId, octets(createHash("sha1").update(certificate.raw).digest())),
  ];
  const bag = (id: string, value: Buffer): Buffer =>
    data(
      sequence(sequence(objectId(id), explicit(value), element(Tag.Set, ...attributes.sort(Buffer.compare)))),
    );
  const content = sequence(
    bag(Id.certBag, sequence(objectId(Id.x509Certificate), explicit(octets(certificate.raw)))),
    bag(
      Id.shroudedKeyBag,
      privateKey.export({ type: "pkcs8", format: "der", cipher: "aes-256-cbc", passphrase: password }),
    ),
  );
  const salt = randomBytes(16);
  const mac = createHmac("sha256", macKey(password, salt)).update(content).digest();
  return sequence(
    element(Tag.Integer, Buffer.of(3)),
    data(content),
    sequence(
      sequence(sequence(objectId(Id.sha256), element(Tag.Null)), octets(mac)),
      octets(salt),
      element(Tag.Integer, Buffer.of(iterations >> 8, iterations & 0xff)),
    ),
  );
}

/** Appendix B.2, for a key as long as one hash. */
function macKey(password: string, salt: Buffer): Buffer {
  const blockBytes = 64;
  const inBlocks = (bytes: Buffer): Buffer =>
    Buffer.alloc(Math.ceil(bytes.length / blockBytes) * blockBytes, bytes);
  let key: Buffer = Buffer.concat([Buffer.of(3), salt, utf16(`${password}\0`)].map(inBlocks));
  for (let round = 0; round < iterations; round++) key = createHash("sha256").update(key).digest();
  return key;
}
