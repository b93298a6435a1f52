/** The features of `--feature-gates`, under etcd's names. etcd has no AdmissionControl. */

import { parseBool, splitOnce } from "../../base/go/values.js";
import { ConfigError, orConfigError } from "./config-error.js";

type FeatureStage = "ALPHA" | "BETA";

export interface FeatureSpec {
  readonly stage: FeatureStage;
  readonly enabled: boolean;
  /** The reason why the gate has no effect here. Naming such a gate logs a warning. */
  readonly noEffect?: string;
}

/**
 * Lease checkpoints are on by default, unlike in etcd: without them, every change of leader restarts the TTL
 * of all leases. So is the comparison of compactions: their hashes are made while compacting, and cost little.
 */
export const featureSpecs = {
  AdmissionControl: { stage: "BETA", enabled: true },
  AllAlpha: { stage: "ALPHA", enabled: false },
  AllBeta: { stage: "BETA", enabled: false },
  CompactHashCheck: { stage: "ALPHA", enabled: true },
  FastLeaseKeepAlive: { stage: "BETA", enabled: true, noEffect: "renewals always take the fast path" },
  InitialCorruptCheck: { stage: "ALPHA", enabled: false },
  LeaseCheckpoint: { stage: "ALPHA", enabled: true },
  LeaseCheckpointPersist: {
    stage: "ALPHA",
    enabled: true,
    noEffect: "lease checkpoints are always persisted",
  },
  PriorityRequest: {
    stage: "ALPHA",
    enabled: false,
    noEffect: "expired leases never wait in the queue of client requests",
  },
  SetMemberLocalAddr: { stage: "ALPHA", enabled: false },
  StopGRPCServiceOnDefrag: { stage: "ALPHA", enabled: false },
  TxnModeWriteWithSharedBuffer: {
    stage: "BETA",
    enabled: true,
    noEffect: "it tunes bbolt, which is not used",
  },
} as const satisfies Record<string, FeatureSpec>;

type FeatureName = keyof typeof featureSpecs;
export type FeatureGates = Readonly<Record<FeatureName, boolean>>;

export const featureNames = Object.keys(featureSpecs).sort() as readonly FeatureName[];

/** Returns the state of all features after applying `text` ("A=true,B=false"). Errors: ConfigError. */
export function parseFeatureGates(text: string): FeatureGates {
  const given = parseAssignments(text);
  const gates = {} as Record<FeatureName, boolean>;
  for (const name of featureNames) {
    const spec = featureSpecs[name];
    const group = spec.stage === "ALPHA" ? given.get("AllAlpha") : given.get("AllBeta");
    gates[name] = given.get(name) ?? group ?? spec.enabled;
  }
  if (given.get("LeaseCheckpoint") === false) {
    if (given.get("LeaseCheckpointPersist") === true) {
      throw new ConfigError(
        "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint",
      );
    }
    gates.LeaseCheckpointPersist = false;
  }
  return gates;
}

/** The gates that `text` names and that have no effect, with the reason. Errors: ConfigError. */
export function inertGatesIn(
  text: string,
): readonly { readonly gate: FeatureName; readonly reason: string }[] {
  return [...parseAssignments(text).keys()].flatMap((gate) => {
    const { noEffect: reason }: FeatureSpec = featureSpecs[gate];
    return reason === undefined ? [] : [{ gate, reason }];
  });
}

function parseAssignments(text: string): ReadonlyMap<FeatureName, boolean> {
  const given = new Map<FeatureName, boolean>();
  for (const assignment of text.split(",")) {
    if (assignment === "") continue;
    const [name, value] = splitOnce(assignment, "=");
    const trimmed = name.trim();
    if (value === undefined) throw new ConfigError(`missing bool value for ${trimmed}`);
    const word = value.trim();
    const enabled = orConfigError(`invalid value of ${trimmed}=${word}, err`, () => parseBool(word));
    if (!Object.hasOwn(featureSpecs, trimmed)) throw new ConfigError(`unrecognized feature gate: ${trimmed}`);
    given.set(trimmed as FeatureName, enabled);
  }
  return given;
}
