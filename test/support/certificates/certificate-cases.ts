/** Chains and host names with the verdict of Go's crypto/x509. test/interop/go-verdicts.test.ts checks that Go agrees. */
import type { ChainFault } from "../../../src/tls/certificate-chain.js";
import {
  type Built,
  build,
  dnsName,
  ext,
  extension,
  loopback,
  newKeys,
  type Plan,
  uriName,
} from "./built-certificates.js";

interface ChainCase {
  readonly title: string;
  /** The leaf, which is valid for 127.0.0.1, comes first. */
  readonly sent: readonly Built[];
  readonly trusted: readonly Built[];
  /** Undefined: accepted. */
  readonly fault: ChainFault | undefined;
}

const ca = (name: string, plan: Partial<Plan> = {}, ...more: readonly Buffer[]): Built =>
  build({ name, extensions: [ext.ca(), ...more], ...plan });
const leaf = (issuer: Built, more: readonly Buffer[] = [], plan: Partial<Plan> = {}): Built =>
  build({ name: "member", issuer, extensions: [ext.names(loopback), ...more], ...plan });
/** A leaf on which OpenSSL does not decide. */
const odd = (issuer: Built, more: readonly Buffer[] = [], plan: Partial<Plan> = {}): Built =>
  leaf(issuer, [ext.onlyEncipherment, ...more], plan);

const root = ca("root");
const reissued = ca("root", { keys: root.keys, serial: "02" }, ext.keyId("bb"));
const middle = ca("middle", { issuer: root }, ext.keyId("bb"));
const version1 = build({ name: "old root" });
const next = ca("next", {}, ext.keyId("cc"));
const crossed = [
  ca("root", { keys: root.keys, issuer: next }),
  ca("next", { keys: next.keys, issuer: root }),
];
const rolled = ca("root", {}, ext.keyId("dd"));
const rolledOver = [
  ca("root", { keys: root.keys, issuer: rolled }, ext.keyId("bb"), ext.issuerKeyId("dd")),
  ca("root", { keys: rolled.keys, issuer: root }, ext.keyId("dd"), ext.issuerKeyId("bb")),
];
const spiffe = [ext.names(uriName("spiffe://shop.test/ns/etcd/sa/member"), loopback)];

type Row = readonly [title: string, sent: readonly Built[], trusted: readonly Built[], fault?: ChainFault];

const below = (title: string, issuer: Built, fault: ChainFault): Row => [
  title,
  [odd(issuer), issuer],
  [root],
  fault,
];
const malformed = (title: string, certificate: Built): Row => [
  title,
  [certificate],
  [root],
  "MALFORMED_CERTIFICATE",
];
const trusting = (title: string, issuer: Built, fault: ChainFault): Row => [
  title,
  [odd(issuer)],
  [issuer],
  fault,
];
const short = ca("short", { issuer: root, extensions: [ext.ca(0)] });
const tooLow = ca("too low", { issuer: short });
const named = ca("named", {}, ext.permittedName("shop.test"));

const rows: readonly Row[] = [
  ["an ordinary chain", [leaf(middle), middle], [root]],
  ["an empty subject", [leaf(root, [], { name: "", extensions: spiffe })], [root]],
  [
    "an empty subject and a reissued CA",
    [leaf(root, [], { name: "", extensions: [...spiffe, ext.issuerKeyId("aa")] })],
    [reissued],
  ],
  ["the old key id of a reissued CA", [leaf(root, [ext.issuerKeyId("aa")])], [reissued]],
  ["the old serial number of a reissued CA", [leaf(root, [ext.issuerSerial("root", "01")])], [reissued]],
  ["the old key id of a reissued intermediate CA", [leaf(middle, [ext.issuerKeyId("aa")]), middle], [root]],
  ["a version 1 root", [leaf(version1)], [version1]],
  ["a version 1 root and an old key usage", [odd(version1)], [version1]],
  ["a version 1 root with the same subject", [leaf(version1, [], { name: "old root" })], [version1]],
  ["two CAs that certified each other, and their roots", [leaf(root)], [...crossed, root, next]],
  ["two CAs that certified each other", [leaf(root)], crossed],
  ["two keys of one CA that certified each other", [leaf(root, [ext.issuerKeyId("bb")])], rolledOver],
  ["a cycle that the other side sends", [leaf(root), ...crossed], [version1], "UNABLE_TO_GET_ISSUER_CERT"],
  ["a CA with the same name and another key", [leaf(rolled), rolled], [root], "UNABLE_TO_GET_ISSUER_CERT"],
  [
    "a CA with the same key and another name",
    [leaf({ ...root, name: "other" })],
    [root],
    "UNABLE_TO_GET_ISSUER_CERT",
  ],
  [
    "an old key id, after expiry",
    [leaf(root, [ext.issuerKeyId("aa")], { isExpired: true })],
    [reissued],
    "CERT_HAS_EXPIRED",
  ],
  ["a SHA-1 signature", [odd(root, [], { hash: "sha1" })], [root], "INSECURE_SIGNATURE"],
  [
    "a name outside the constraints",
    [build({ name: "m", issuer: named, extensions: [ext.names(dnsName("other.test"), loopback)] })],
    [named],
    "NAME_CONSTRAINTS",
  ],
  ["a path that is too long", [odd(tooLow), tooLow, short], [root], "PATH_LENGTH_EXCEEDED"],
  below("a version 1 intermediate", build({ name: "v1", issuer: root }), "INVALID_CA"),
  below("a leaf as issuer", leaf(root, [], { name: "leaf" }), "INVALID_CA"),
  below(
    "policy constraints that are not critical",
    ca("policy", { issuer: root }, ext.requireExplicitPolicy),
    "POLICY_CONSTRAINTS",
  ),
  below("a CA for email", ca("email", { issuer: root }, ext.uses("2b06010505070304")), "INVALID_PURPOSE"),
  below("a CA on another curve", ca("k1", { issuer: root, keys: newKeys("secp256k1") }), "UNSUPPORTED_KEY"),
  trusting(
    "a version 3 root that is no CA",
    build({ name: "v3", extensions: [ext.keyId("aa")] }),
    "INVALID_CA",
  ),
  trusting("a root that may not sign certificates", ca("usage", {}, ext.onlyEncipherment), "INVALID_CA"),
  trusting("an expired version 1 root", build({ name: "v1", isExpired: true }), "CERT_HAS_EXPIRED"),
  [
    "an unknown critical extension",
    [odd(root, [extension("2a0304", "0500", true)])],
    [root],
    "UNHANDLED_CRITICAL_EXTENSION",
  ],
  malformed("a negative serial number", odd(root, [], { serial: "ff" })),
  malformed("an extension twice", odd(root, [extension("2a0304", "0500"), extension("2a0304", "0500")])),
  malformed("a critical key id", odd(root, [extension("551d0e", "0401aa", true)])),
];

export const chainCases: readonly ChainCase[] = rows.map(([title, sent, trusted, fault]) => ({
  title,
  sent,
  trusted,
  fault,
}));

/** The alternative name of a certificate, a host, and whether it is valid for that host. */
export const hostCases: readonly (readonly [name: string, host: string, isValid: boolean])[] = [
  ["*.etcd", "etcd-0.etcd", true],
  ["*.etcd", "ETCD-0.Etcd.", true],
  ["*.etcd", "etcd", false],
  ["*.etcd", ".etcd", false],
  ["*.etcd", "a.b.etcd", false],
  ["*.etcd", "*.etcd", true],
  ["*", "etcd", false],
  ["a.shop.test", ".shop.test", false],
  ["a.shop.test", "*.shop.test", false],
  ["a.shop.test", "A.shop.test", true],
  ["a.shop.test.", "a.shop.test", false],
  ["etcd-*.shop.test", "etcd-0.shop.test", false],
  ["a.*.test", "a.shop.test", false],
  ["*.shop.test", "my_pod.shop.test", true],
  ["k.test", "\u212a.test", false],
  ["127.0.0.2", "127.0.0.2", false],
  ["a.test", "[127.0.0.1]", true],
];

export const certificateFor = (name: string): Built =>
  build({ name: "m", extensions: [ext.names(dnsName(name), loopback)] });
