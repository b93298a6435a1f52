/** Generates a key pair of age, as `age-keygen` does. */
import { generateKeyPairSync } from "node:crypto";
import { bech32 } from "@scure/base";

const keyBytes = 32;

/** Returns the contents of an identity file and of a recipients file. */
export function newBackupKey(): { readonly identity: string; readonly recipients: string } {
  const { publicKey, privateKey } = generateKeyPairSync("x25519", {
    publicKeyEncoding: { type: "spki", format: "der" },
    privateKeyEncoding: { type: "pkcs8", format: "der" },
  });
  // Both structures end with the raw key (RFC 8410).
  const encoded = (prefix: string, der: Buffer): string =>
    bech32.encodeFromBytes(prefix, der.subarray(-keyBytes));
  const recipient = encoded("age", publicKey);
  return {
    identity: `# public key: ${recipient}\n${encoded("age-secret-key-", privateKey).toUpperCase()}\n`,
    recipients: `${recipient}\n`,
  };
}
