/**
 * Durations of requests in etcd's histograms, by kind ("op" or "type") and "success". A series appears with its first
 * request.
 */
import type { Histogram } from "../../base/etcd/metrics.js";
import { RequestField } from "./raft-request.js";

/** etcd's names. A transaction that only reads does not enter the log, and has a separate name. */
export type RequestName = keyof typeof RequestField | "ReadonlyTxn" | "Unknown";

const names: ReadonlyMap<number, RequestName> = new Map(
  Object.entries(RequestField).map(([name, field]) => [field, name as RequestName]),
);

export function requestName(field: number): RequestName {
  return names.get(field) ?? "Unknown";
}

/** What a request was about. */
export interface RequestSubject {
  /** The first key that it names; empty if it names none. */
  readonly key: Uint8Array;
  /** Empty while authentication is off. */
  readonly user: string;
  /** Size of a write, or of the answer to a read. */
  readonly bytes: number;
}

/** A request that was measured. Only slow ones are asked what they were about. */
export interface MeasuredRequest {
  about(): RequestSubject;
}

/** Faster requests are never called slow. */
export const noticedMs = 10;

export class RequestTimes {
  private readonly succeeded = new Map<RequestName, Histogram>();
  private readonly failed = new Map<RequestName, Histogram>();

  constructor(private readonly series: (name: RequestName, success: string) => Histogram) {}

  /** `measured`: undefined if the request is not known, or faster than `noticedMs`. */
  observe(name: RequestName, success: boolean, durationMs: number, _measured?: MeasuredRequest): void {
    const known = success ? this.succeeded : this.failed;
    let histogram = known.get(name);
    if (histogram === undefined) {
      histogram = this.series(name, String(success));
      known.set(name, histogram);
    }
    histogram.observe(durationMs / 1_000);
  }
}
