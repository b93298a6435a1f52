/** Judges the nodes, deployments and pods at the end of a day. */
import { compareObjects, type Deployment, type KubeObject, type Pod, versionsOf } from "./objects.js";

/** One collection, seen in three ways. */
export interface Views<Item> {
  readonly listed: readonly Item[];
  /** What a client has that has watched all day. */
  readonly watched: readonly KubeObject[];
  /** Names and revisions, read from the members themselves. The API server may answer a list from its cache. */
  readonly stored: ReadonlyMap<string, string>;
}

export interface Outcome {
  /** What the API server has acknowledged. */
  readonly acknowledged: {
    readonly nodes: readonly string[];
    readonly replicas: number;
    /** For each deployment, the label `roll` that its pods were given last. */
    readonly rolls: ReadonlyMap<string, string>;
  };
  readonly nodes: Views<KubeObject>;
  readonly deployments: Views<Deployment>;
  readonly pods: Views<Pod>;
}

/** Whether all pods of the newest template are available, and no older one is left. */
export function isComplete({ metadata, spec, status }: Deployment): boolean {
  const counts = [status?.replicas, status?.updatedReplicas, status?.availableReplicas];
  return (
    status?.observedGeneration === metadata.generation && counts.every((count) => count === spec.replicas)
  );
}

export function rollOf({ spec }: Deployment): string {
  return spec.template.metadata.labels.roll ?? "none";
}

/** Throws if something acknowledged is lost, if a deployment is not complete, or if list, watch and store differ. */
export function checkOutcome({ acknowledged, nodes, deployments, pods }: Outcome): void {
  for (const [kind, { listed, watched, stored }] of Object.entries({ nodes, deployments, pods })) {
    compareObjects(`the watch of ${kind}`, versionsOf(watched), versionsOf(listed));
    compareObjects(`the store of ${kind}`, stored, versionsOf(listed));
  }
  const names = new Set(nodes.listed.map(({ metadata }) => metadata.name));
  const lost = acknowledged.nodes.find((name) => !names.has(name));
  if (lost !== undefined) throw new Error(`${lost} is lost`);
  const rolls = new Map(deployments.listed.map((one) => [one.metadata.name, rollOf(one)]));
  compareObjects("the list of deployments", rolls, acknowledged.rolls);
  const unfinished = deployments.listed.find((one) => !isComplete(one));
  if (unfinished !== undefined)
    throw new Error(`${unfinished.metadata.name} is not complete: ${JSON.stringify(unfinished.status)}`);
  const wanted = [...rolls].map(
    ([name, roll]) => [groupOf(name, roll, "Running"), `${acknowledged.replicas}`] as const,
  );
  compareObjects("the count of pods", countPods(pods.listed), new Map(wanted));
}

function countPods(pods: readonly Pod[]): ReadonlyMap<string, string> {
  const counts = new Map<string, string>();
  for (const { metadata, status } of pods) {
    const group = groupOf(metadata.labels?.app, metadata.labels?.roll, status?.phase);
    counts.set(group, `${Number(counts.get(group) ?? 0) + 1}`);
  }
  return counts;
}

function groupOf(app: string | undefined, roll: string | undefined, phase: string | undefined): string {
  return `${app} (roll ${roll}, ${phase})`;
}
