/**
 * Counts the calls of clients by the API version that they send, so that operators find old clients before an upgrade
 * (etcd_server_client_requests_total).
 */
import { latin1ToBytes } from "../../base/bytes.js";
import { storeError } from "../../base/etcd/errors.js";
import type { Counter, MetricRegistry } from "../../base/etcd/metrics.js";
import { limits } from "../../base/limits.js";
import { strictText } from "../../base/text/readable-text.js";

const versionKey = "client-api-version";

export class ClientVersions {
  /** The counters, by the version text that clients send. */
  private readonly counters = new Map<string, Counter>();

  constructor(
    private readonly type: "unary" | "stream",
    private readonly registry: MetricRegistry,
  ) {}

  /** Errors: InvalidClientAPIVersion, if the version is not UTF-8. */
  count(call: { metadata(key: string): string | undefined }): void {
    const version = call.metadata(versionKey) ?? "unknown";
    const counter = this.counters.get(version) ?? this.add(version);
    counter.add();
  }

  private add(version: string): Counter {
    // The transport passes a header as latin1.
    const label = strictText(latin1ToBytes(version));
    if (label === undefined) throw storeError("InvalidClientAPIVersion");
    const isCounted =
      this.counters.size < limits.clientVersionsMax && label.length <= limits.clientVersionCharactersMax;
    const name = "etcd_server_client_requests_total";
    if (!isCounted) return this.registry.counter(name, this.type, "other");
    const counter = this.registry.counter(name, this.type, label);
    this.counters.set(version, counter);
    return counter;
  }
}
