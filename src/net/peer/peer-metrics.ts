/** The metrics of the links between members, with etcd's names. */

import type { MemberId } from "../../base/brand.js";
import type { Counter, Gauge, Histogram, MetricRegistry } from "../../base/etcd/metrics.js";
import { formatId } from "../../member/cluster/ids.js";

export class PeerMetrics {
  constructor(
    private readonly local: MemberId,
    private readonly registry: MetricRegistry,
  ) {}

  counter(
    name:
      | "etcd_network_peer_sent_bytes_total"
      | "etcd_network_peer_sent_failures_total"
      | "etcd_network_peer_received_bytes_total"
      | "etcd_network_peer_received_failures_total",
    peer: MemberId,
  ): Counter {
    return this.registry.counter(name, formatId(peer));
  }

  roundTrips(peer: MemberId): Histogram {
    return this.registry.histogram("etcd_network_peer_round_trip_time_seconds", formatId(peer));
  }

  /** 1 while the direct link to `peer` is up. */
  active(peer: MemberId): Gauge {
    return this.registry.gauge("etcd_network_active_peers", formatId(this.local), formatId(peer));
  }

  relayed(peer: MemberId): Gauge {
    return this.registry.gauge("quorate_peer_relayed", formatId(peer));
  }

  disconnected(peer: MemberId): Counter {
    return this.registry.counter(
      "etcd_network_disconnected_peers_total",
      formatId(this.local),
      formatId(peer),
    );
  }

  /** Drops the series of a peer that is no member any more. Otherwise alerts would report it as disconnected for ever. */
  forget(peer: MemberId): void {
    for (const label of ["Remote", "To", "From"]) this.registry.forgetLabel(label, formatId(peer));
  }

  /** Measures `work`, which sends a snapshot to `peer` or receives one. */
  async snapshot<Result>(way: "send" | "receive", peer: MemberId, work: Promise<Result>): Promise<Result> {
    const { registry } = this;
    const name = `etcd_network_snapshot_${way}` as const;
    const inFlight = registry.gauge(`${name}_inflights_total`, formatId(peer));
    const durations = registry.histogram(`${name}_total_duration_seconds`, formatId(peer));
    const startedMs = performance.now();
    inFlight.set(inFlight.value + 1);
    try {
      const result = await work;
      registry.counter(`${name}_success`, formatId(peer)).add();
      durations.observe((performance.now() - startedMs) / 1_000);
      return result;
    } catch (error) {
      registry.counter(`${name}_failures`, formatId(peer)).add();
      this.counter(
        way === "send"
          ? "etcd_network_peer_sent_failures_total"
          : "etcd_network_peer_received_failures_total",
        peer,
      ).add();
      throw error;
    } finally {
      inFlight.set(inFlight.value - 1);
    }
  }
}
