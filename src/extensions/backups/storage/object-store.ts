/**
 * Immutable objects under one location: the files of a directory, or the keys under a prefix of a bucket. Names have no "/".
 * A method retries briefly at most. It fails with an error that names the location and no secret, and it never hangs on a network.
 */

export interface ListOptions {
  /** Lists only names that begin with this prefix. */
  readonly prefix?: string;
  /** Lists only names that sort after this one. */
  readonly after?: string;
  /** Leaves out the names that match. They take no memory, but a bucket still sends them. */
  readonly except?: RegExp;
}

export function isListed(name: string, { prefix = "", after = "", except }: ListOptions): boolean {
  return name.startsWith(prefix) && name > after && !except?.test(name);
}

export interface ObjectStore {
  /** The directory or URL. */
  readonly location: string;
  /**
   * Atomic and durable: readers see all of it or nothing, also if `content` throws. Replaces an object of that name, so a put can be repeated.
   * A small object takes one request. `sizeBytesMax`: roughly the most that `content` yields, to choose the size of parts.
   */
  put(name: string, content: AsyncIterable<Uint8Array>, sizeBytesMax: number): Promise<void>;
  /** The reader may stop early. Errors: one with the code "ENOENT" if there is no such object. */
  get(name: string): AsyncIterable<Uint8Array>;
  /** All pages, sorted by name. */
  list(options?: ListOptions): Promise<string[]>;
  /** Deletes objects in as few requests as possible. A missing object is no error. Fails if any object stays. */
  delete(names: readonly string[]): Promise<void>;
  /** Frees what interrupted puts of these names have left. */
  discardUnfinished(isAbandoned: (name: string) => boolean): Promise<void>;
  /** Fails the requests in flight, and closes the connections. */
  close(): void;
}

/** Turns chunks into the stream that `put` takes. */
export async function* streamOf(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks;
}

/** True for any scheme, so that a mistyped URL is refused and does not become a directory. */
export function isUrl(location: string): boolean {
  return /^[a-z][a-z0-9+.-]*:\/\//i.test(location);
}

/** True for a relative path that was hardly meant as one: "s3:/bucket", "s3:bucket", "host:/export", or anything after a quote or a space. */
export function isMistyped(location: string): boolean {
  return (
    !isUrl(location) && /^(?:[\s\p{Quotation_Mark}`=]|s3(?::|;?\/\/)|[a-z][a-z0-9+.-]+:\/)/iu.test(location)
  );
}
