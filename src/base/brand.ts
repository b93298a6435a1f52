/**
 * Number types that the compiler can distinguish. The brand is optional: a plain number, such as the result of
 * arithmetic, is accepted everywhere, but a `Term` is not accepted as an `Index`. All are safe integers: at a million
 * terms or revisions a second, 2^53 of them last 285 years.
 */
declare const flavor: unique symbol;
type FlavoredNumber<Name extends string> = number & { readonly [flavor]?: Name };

/** Raft term, from 0 (before any election). Raft thesis, section 3.3. */
export type Term = FlavoredNumber<"term">;
/** Raft log index; the first entry has index 1, 0 means none. */
export type Index = FlavoredNumber<"index">;
/** Main revision of the store. An empty store is at revision 1, and each writing transaction adds one. */
export type Revision = FlavoredNumber<"revision">;
/** Milliseconds since the Unix epoch, from the injected clock. */
export type EpochMs = FlavoredNumber<"epochMs">;

/** Id of a cluster member: 64 bits, never 0. */
export type MemberId = bigint;
/** Id of a cluster: 64 bits. */
export type ClusterId = bigint;
/** Id of a lease: positive 63 bits; 0 means no lease. */
export type LeaseId = bigint;
/** Id of a request in flight: 64 bits, unique in the cluster. */
export type RequestId = bigint;
