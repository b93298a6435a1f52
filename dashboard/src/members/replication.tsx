/** The cluster's role among several sites, and the age of a standby's data. A cluster without another site shows nothing. */

import { durationText } from "../../../src/base/text/quantities.js";
import { call } from "../api/gateway.js";
import { usePolled } from "../api/polled.js";

interface JsonReplication {
  readonly member_role?: string;
  readonly others?: readonly string[];
  /** Absent until a standby has data. */
  readonly time_ms?: string;
  readonly age_ms?: string;
}

const intervalMs = 2_000;

export function Replication() {
  const { value, error } = usePolled(
    (signal) => call<JsonReplication>("standby/status", {}, { signal }),
    intervalMs,
  );
  // An old age would understate what a failover loses.
  if (value?.member_role === undefined || error !== undefined) return null;
  if (value.member_role === "standalone") return null;
  return (
    <li>Replication role: {value.member_role === "standby" ? standbyText(value) : value.member_role}</li>
  );
}

function standbyText({ others = [], time_ms, age_ms }: JsonReplication): string {
  const role = others.length === 0 ? "standby" : `standby of ${others.join(", ")}`;
  if (time_ms === undefined) return `${role}; no data yet`;
  const ageMs = Number(age_ms ?? 0);
  return `${role}; age of its data: ${durationText(ageMs)}`;
}
