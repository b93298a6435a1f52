/** Opens the backups that flags name. The code for buckets and for encryption is loaded only if they need it. */

import type { BufferPool } from "../../../memory/port.js";
import { Archive } from "./archive.js";
import type { ArchiveWriter } from "./archive-writer.js";
import { localDisk } from "./backup-disk.js";
import { directoryStore } from "./directory-store.js";
import { type EndMarkerDeps, withEndMarkers } from "./end-markers.js";
import { fileWriter } from "./file-writer.js";
import { type ObjectCodec, objectCodec } from "./object-codec.js";
import { isUrl } from "./object-store.js";
import { objectWriter } from "./object-writer.js";

/** "" is the same as none. */
export interface KeyFiles {
  readonly recipientsFile?: string;
  readonly identityFile?: string;
}

/** `location`: a directory or a URL, which is not contacted yet. Errors: BackupKeyError, and BucketError for a bad URL. */
export async function openArchive(
  location: string,
  keys: KeyFiles = {},
  pool?: BufferPool,
): Promise<Archive> {
  const codec = await codecOf(keys, pool);
  if (!isUrl(location)) {
    const isEncrypted = keys.recipientsFile || keys.identityFile;
    const disk = isEncrypted ? (await import("./thread/large-disk.js")).largeDisk : localDisk;
    return directoryArchive(location, disk, codec);
  }
  const { openS3Store } = await import("./s3/s3-store.js");
  return new Archive(await openS3Store(location), codec, undefined);
}

export function directoryArchive(directory: string, disk = localDisk, codec = objectCodec()): Archive {
  return new Archive(directoryStore(directory, disk), codec, disk);
}

/** Chooses between growing files and whole objects. Only an unencrypted file can grow. */
export function writerOf(archive: Archive, deps: EndMarkerDeps): ArchiveWriter {
  const { disk, codec } = archive;
  const isPlain = disk !== undefined && codec.fingerprint === "";
  const writer = isPlain ? fileWriter(archive, disk, deps.clock) : objectWriter(archive, deps.clock);
  return withEndMarkers(writer, archive, deps);
}

async function codecOf({ recipientsFile, identityFile }: KeyFiles, pool?: BufferPool): Promise<ObjectCodec> {
  if (!recipientsFile && !identityFile) return objectCodec();
  const { readRecipients, readIdentities } = await import("./encryption/key-files.js");
  return objectCodec(
    recipientsFile ? await readRecipients(recipientsFile) : undefined,
    identityFile ? await readIdentities(identityFile) : undefined,
    pool,
  );
}
