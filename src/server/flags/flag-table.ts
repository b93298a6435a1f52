/** The flags of a member and of its extensions. */
import type { FlagGroup, FlagSpec } from "../../base/flags/flag-spec.js";
import { clusteringFlags } from "./table/clustering.js";
import { memberFlags } from "./table/member.js";
import {
  featureFlags,
  hiddenFlags,
  loggingFlags,
  monitoringFlags,
  tracingFlags,
  unsafeFlags,
} from "./table/operation.js";
import { authFlags, fileSettings, securityFlags } from "./table/security.js";

/** The groups of a member without extensions. */
const ownGroups: readonly FlagGroup[] = [
  memberFlags,
  clusteringFlags,
  securityFlags,
  authFlags,
  monitoringFlags,
  loggingFlags,
  tracingFlags,
  featureFlags,
  unsafeFlags,
];

/** The flags of those groups that etcd does not have. */
const addedToEtcd = [
  ...["quota-auto-disarm", "cluster-version-max", "allow-untested-etcd", "degraded-mitigation"],
  ...["peer-service-url", "cluster-size-file", "discard-data", "json-cert-auth"],
  ...["restore-from", "restore-accept-revision", "restore-as-primary", "restore-request-dir"],
];

export class FlagTable {
  /** The groups in the order of the help text. */
  readonly groups: readonly FlagGroup[];
  /** All flags, also those that the help text omits. */
  readonly flags: readonly FlagSpec[];
  /** All flags, and the settings that only a configuration file can have. */
  readonly settings: readonly FlagSpec[];
  /** The names of the flags that etcd does not have. */
  readonly notInEtcd: ReadonlySet<string>;

  constructor(extensions: readonly { readonly flags?: FlagGroup }[]) {
    const added = extensions.flatMap(({ flags = [] }) => flags);
    this.groups = [...ownGroups, ...added];
    this.notInEtcd = new Set([
      ...addedToEtcd,
      ...added.flatMap(({ flags }) => flags.map(({ name }) => name)),
    ]);
    this.flags = [...this.groups.flatMap((group) => group.flags), ...hiddenFlags];
    this.settings = [...this.flags, ...fileSettings];
  }
}
