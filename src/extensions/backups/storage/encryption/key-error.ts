/** A key file cannot be used, or none of its identities opens an object. The object may be intact. */
export class BackupKeyError extends Error {
  override readonly name = "BackupKeyError";
}
