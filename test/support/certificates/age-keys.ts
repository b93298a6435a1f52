import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";

export interface AgeKey {
  readonly privateKey: string;
  readonly publicKey: string;
  readonly identityFile: string;
  readonly recipientsFile: string;
}

/** Writes a new key pair as `name`.key and `name`.pub. */
export async function makeAgeKey(directory: string, name: string): Promise<AgeKey> {
  const privateKey = await generateX25519Identity();
  const publicKey = await identityToRecipient(privateKey);
  const [identityFile, recipientsFile] = [join(directory, `${name}.key`), join(directory, `${name}.pub`)];
  await writeFile(identityFile, `# public key: ${publicKey}\n${privateKey}\n`);
  await writeFile(recipientsFile, `${publicKey}\n`);
  return { privateKey, publicKey, identityFile, recipientsFile };
}
