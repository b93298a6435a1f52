/** The fields of Kubernetes' objects that the scenarios read or write. */

export interface KubeObject {
  readonly metadata: {
    readonly name: string;
    /** The revision of the store at which the object was last changed. */
    readonly resourceVersion?: string;
    /** Rises with each change of `spec`. */
    readonly generation?: number;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly data?: Readonly<Record<string, string>>;
}

export interface KubeWatchEvent<Item = KubeObject> {
  readonly type: "ADDED" | "MODIFIED" | "DELETED";
  readonly object: Item;
}

export interface Deployment extends KubeObject {
  readonly spec: {
    readonly replicas: number;
    readonly template: { readonly metadata: { readonly labels: Readonly<Record<string, string>> } };
  };
  readonly status?: {
    readonly observedGeneration?: number;
    readonly replicas?: number;
    readonly updatedReplicas?: number;
    readonly availableReplicas?: number;
  };
}

export interface Pod extends KubeObject {
  readonly status?: { readonly phase?: string };
}

/** A controller leads while it renews this object. It is not a lease of the store. */
export interface Lease extends KubeObject {
  readonly spec: { readonly holderIdentity?: string; readonly renewTime?: string };
}

export function versionsOf(objects: readonly KubeObject[]): ReadonlyMap<string, string> {
  return new Map(objects.map(({ metadata }) => [metadata.name, `${metadata.resourceVersion}`]));
}

/** Throws at the first name that has another value in `found` than in `expected`, or that only one of them has. */
export function compareObjects(
  what: string,
  found: ReadonlyMap<string, string>,
  expected: ReadonlyMap<string, string>,
): void {
  for (const name of new Set([...found.keys(), ...expected.keys()]))
    if (found.get(name) !== expected.get(name))
      throw new Error(`${what} has ${name} at ${found.get(name)}, not at ${expected.get(name)}`);
}
