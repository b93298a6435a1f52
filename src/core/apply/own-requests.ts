/**
 * The requests in the log that etcd does not know. An etcd member that gets one ends, again at each of its starts. So they are refused
 * while the cluster has such a member, and the leader leaves out those that come late (member/private-entries.ts).
 */
import { firstOwnField, type OwnField } from "./raft-request.js";
import { type OwnRequest, requestTable } from "./request-table.js";

/** What this release knows. */
export const ownFeatureVersion = Math.max(
  ...Object.values(requestTable).map((row) => ("featureVersion" in row ? row.featureVersion : 0)),
);

/** Undefined for a request of etcd, and for one of a later release. */
export function ownRequest(field: number): OwnRequest | undefined {
  return isOwnField(field) ? requestTable[field as OwnField] : undefined;
}

/** Also true for the requests of later releases, which members may forward during an upgrade. */
export function isOwnField(field: number): boolean {
  return field >= firstOwnField;
}
