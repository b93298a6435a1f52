/** Reads a range in pages, for `kv.pages` and for live copies. It names neither gRPC nor Node.js, because the dashboard uses it too. */
import { concatBytes, zeroByte } from "../../base/bytes.js";
import type { IntegerLike, KeyRange } from "../bytes.js";
import { GrpcCode, unsentError } from "../errors.js";
import { clientLimits } from "../limits.js";

export interface Paging {
  /** The revision of all pages. Default: the newest one when the first page is read. */
  readonly revision?: IntegerLike | undefined;
  /**
   * False: each page is read at the revision that is the newest then. The pages show no single state, but a compaction cannot
   * end the loop. Default: true.
   */
  readonly sameRevision?: boolean | undefined;
  /** Keys of the first page, when nobody knows yet how large they are. Default: 100. */
  readonly firstPageKeys?: number | undefined;
  /** Bytes of keys and values that a later page should have, estimated from the page before it. Default: 4 MiB. */
  readonly pageBytes?: number | undefined;
  /** No page has more keys. Default: 20,000. */
  readonly pageKeysMax?: number | undefined;
}

interface Page {
  readonly header: { readonly revision: bigint } | undefined;
  readonly kvs: readonly { readonly key: Uint8Array; readonly value: Uint8Array }[];
  readonly more: boolean;
}

interface PageRead {
  readonly rangeEnd: Uint8Array;
  readonly limit: number;
  /** The revision to read; undefined for the newest. */
  readonly revision: bigint | undefined;
}

/** Yields at least one page. Errors: those of `get`; `QuorateClientError` InvalidArgument for a size below 1. */
export async function* pagesOf<Answer extends Page>(
  range: KeyRange,
  paging: Paging,
  get: (key: Uint8Array, read: PageRead) => Promise<Answer>,
): AsyncGenerator<Answer, void, undefined> {
  const {
    firstPageKeys = clientLimits.clientFirstPageKeys,
    pageBytes = clientLimits.clientPageBytes,
    pageKeysMax = clientLimits.clientPageKeysMax,
  } = paging;
  // To a server, a limit of 0 means all keys.
  if (!(Math.min(firstPageKeys, pageBytes, pageKeysMax) >= 1))
    throw unsentError(
      GrpcCode.InvalidArgument,
      "firstPageKeys, pageBytes and pageKeysMax must be at least 1",
    );
  let { key } = range;
  let keys: number = firstPageKeys;
  // To a server, revision 0 means the newest.
  let revision = BigInt(paging.revision ?? 0) || undefined;
  for (;;) {
    const limit = Math.ceil(Math.min(keys, pageKeysMax));
    const page = await get(key, { rangeEnd: range.rangeEnd, limit, revision });
    const { header, kvs, more } = page;
    if (more) {
      // Before the caller gets the page, which it may change.
      if (paging.sameRevision !== false) revision ??= header!.revision;
      key = concatBytes([kvs.at(-1)!.key, zeroByte]);
      const bytes = kvs.reduce((sum, kv) => sum + kv.key.length + kv.value.length, 0);
      keys = (pageBytes * kvs.length) / bytes;
    }
    yield page;
    if (!more) return;
  }
}
