/** Builds certificates field by field, also malformed ones. It starts no process, so hundreds of them take milliseconds. */
import { generateKeyPairSync, type KeyObject, sign, X509Certificate } from "node:crypto";
import { encodeDer as der, objectId, sequence, DerTag as Tag } from "../../../src/tls/der.js";

interface KeyPair {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

const hex = (text: string): Buffer => Buffer.from(text, "hex");
const yes = der(Tag.Boolean, hex("ff"));

export function extension(id: string, value: Buffer | string, isCritical = false): Buffer {
  const content = typeof value === "string" ? hex(value) : value;
  return sequence(objectId(id), ...(isCritical ? [yes] : []), der(Tag.OctetString, content));
}

export const dnsName = (name: string): Buffer => der(0x82, Buffer.from(name));
export const uriName = (uri: string): Buffer => der(0x86, Buffer.from(uri));
export const loopback = der(0x87, hex("7f000001"));

export const ext = {
  ca: (pathLength?: number) =>
    extension(
      "551d13",
      sequence(yes, ...(pathLength === undefined ? [] : [der(Tag.Integer, Buffer.of(pathLength))])),
      true,
    ),
  names: (...names: readonly Buffer[]) => extension("551d11", sequence(...names), true),
  keyId: (id: string) => extension("551d0e", der(Tag.OctetString, hex(id))),
  issuerKeyId: (id: string) => extension("551d23", sequence(der(0x80, hex(id)))),
  issuerSerial: (issuer: string, serial: string) =>
    extension("551d23", sequence(der(0xa1, der(0xa4, nameOf(issuer))), der(0x82, hex(serial)))),
  /** OpenSSL refuses a certificate with this `keyUsage`, so the second verifier decides. */
  onlyEncipherment: extension("551d0f", "03020410"),
  uses: (...ids: readonly string[]) => extension("551d25", sequence(...ids.map(objectId))),
  permittedName: (name: string) => extension("551d1e", sequence(der(0xa0, sequence(dnsName(name)))), true),
  requireExplicitPolicy: extension("551d24", "3003800100"),
};

export interface Built {
  readonly name: string;
  readonly keys: KeyPair;
  readonly der: Buffer;
}

export interface Plan {
  /** The common name; "" for an empty subject. */
  readonly name: string;
  /** Default: self-signed. */
  readonly issuer?: Pick<Built, "name" | "keys">;
  readonly keys?: KeyPair;
  /** Without them, the certificate has version 1. */
  readonly extensions?: readonly Buffer[];
  readonly serial?: string;
  readonly hash?: "sha1" | "sha256";
  readonly isExpired?: boolean;
  /** When it begins and ends, in days from now. Default: from 2020 on, without an end. */
  readonly days?: readonly [start: number, end: number];
  /** Changes the signed part before it is signed. */
  readonly alter?: (body: Buffer) => void;
}

export const newKeys = (namedCurve = "P-256"): KeyPair => generateKeyPairSync("ec", { namedCurve });

function nameOf(commonName: string): Buffer {
  if (commonName === "") return sequence();
  return sequence(der(Tag.Set, sequence(objectId("550403"), der(0x0c, Buffer.from(commonName)))));
}

export function build(plan: Plan): Built {
  const {
    name,
    keys = newKeys(),
    issuer = { name, keys },
    extensions,
    serial = "01",
    hash = "sha256",
  } = plan;
  const algorithm = sequence(objectId(hash === "sha1" ? "2a8648ce3d0401" : "2a8648ce3d040302"));
  const timeIn = (days: number): string =>
    new Date(Date.now() + days * 86_400_000).toISOString().replace(/[-:T]|\.\d+/g, "");
  const [start, end] = plan.days?.map(timeIn) ?? [
    "20200101000000Z",
    plan.isExpired ? "20210101000000Z" : "99991231235959Z",
  ];
  const body = sequence(
    ...(extensions ? [der(0xa0, der(Tag.Integer, hex("02")))] : []),
    der(Tag.Integer, hex(serial)),
    algorithm,
    nameOf(issuer.name),
    sequence(der(Tag.UtcTime, Buffer.from(start!.slice(2))), der(Tag.GeneralizedTime, Buffer.from(end!))),
    nameOf(name),
    keys.publicKey.export({ type: "spki", format: "der" }),
    ...(extensions ? [der(0xa3, sequence(...extensions))] : []),
  );
  plan.alter?.(body);
  const signature = der(Tag.BitString, hex("00"), sign(hash, body, issuer.keys.privateKey));
  return { name, keys, der: sequence(body, algorithm, signature) };
}

export const x509 = ({ der }: Built): X509Certificate => new X509Certificate(der);

export const pem = (certificates: readonly Built[]): Buffer => Buffer.from(certificates.map(x509).join(""));

export const keyPem = ({ keys }: Built): Buffer =>
  Buffer.from(keys.privateKey.export({ type: "pkcs8", format: "pem" }));
