/** Users and tokens as a cluster has them before it moves. */
import { generateKeyPairSync } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { QuorateClient } from "../../../src/client/index.js";

export const root = { user: "root", password: "secret" };
/** May use the keys of its prefix alone. */
export const app = { user: "app", password: "word" };

/** Adds `root` and `app`, and turns authentication on. */
export async function addUsers({ auth }: QuorateClient, prefix: string): Promise<void> {
  await auth.roleAdd("app");
  await auth.roleGrantPermission("app", "readwrite", prefix, { prefix: true });
  for (const { user, password } of [root, app]) await auth.userAdd(user, { password });
  await auth.userGrantRole("root", "root");
  await auth.userGrantRole("app", "app");
  await auth.enable();
}

/** Writes a pair of keys into `directory`. Returns --auth-token for tokens that all members sign with it. */
export async function signedTokens(directory: string): Promise<string> {
  const { publicKey, privateKey } = generateKeyPairSync("rsa", {
    modulusLength: 2048,
    publicKeyEncoding: { type: "spki", format: "pem" },
    privateKeyEncoding: { type: "pkcs1", format: "pem" },
  });
  const [pub, priv] = [join(directory, "token.pub"), join(directory, "token.key")];
  await writeFile(pub, publicKey);
  await writeFile(priv, privateKey);
  return `--auth-token=jwt,pub-key=${pub},priv-key=${priv},sign-method=RS256,ttl=10m`;
}
