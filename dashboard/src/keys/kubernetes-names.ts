/** Names of the fields of Kubernetes objects by their numbers in protobuf (generated.proto of its API groups). */

/** A field without children is a text. */
export interface FieldNames {
  readonly [number: number]: string | (FieldNames & { readonly name: string });
  readonly isTime?: true;
}

const time = (name: string) => ({ name, isTime: true as const });

export const metadata = {
  name: "metadata",
  1: "name",
  2: "generateName",
  3: "namespace",
  5: "uid",
  6: "resourceVersion",
  7: "generation",
  8: time("creationTimestamp"),
  9: time("deletionTimestamp"),
  11: "labels",
  12: "annotations",
  13: { name: "ownerReferences", 1: "kind", 3: "name", 4: "uid", 5: "apiVersion", 6: "controller" },
  14: "finalizers",
  17: { name: "managedFields", 1: "manager", 2: "operation", 3: "apiVersion", 4: time("time") },
} as const;

const container = {
  1: "name",
  2: "image",
  3: "command",
  4: "args",
  6: { name: "ports", 1: "name", 2: "hostPort", 3: "containerPort", 4: "protocol" },
  7: "env",
  14: "imagePullPolicy",
} as const;

const podSpec = {
  name: "spec",
  1: "volumes",
  2: { name: "containers", ...container },
  3: "restartPolicy",
  8: "serviceAccountName",
  10: "nodeName",
} as const;

const template = { name: "template", 1: metadata, 2: podSpec } as const;
const replicated: FieldNames = {
  2: { name: "spec", 1: "replicas", 2: "selector", 3: template },
  3: "status",
};
const specAndStatus: FieldNames = { 2: "spec", 3: "status" };

export const kinds: Readonly<Record<string, FieldNames>> = {
  ConfigMap: { 2: "data", 3: "binaryData", 4: "immutable" },
  DaemonSet: { 2: { name: "spec", 1: "selector", 2: template }, 3: "status" },
  Deployment: replicated,
  EndpointSlice: { 2: "endpoints", 3: "ports", 4: "addressType" },
  Ingress: specAndStatus,
  Job: specAndStatus,
  Lease: { 2: "spec" },
  Namespace: specAndStatus,
  Node: specAndStatus,
  PersistentVolume: specAndStatus,
  PersistentVolumeClaim: specAndStatus,
  Pod: { 2: podSpec, 3: { name: "status", 1: "phase" } },
  ReplicaSet: replicated,
  Secret: { 2: "data", 3: "type", 5: "immutable" },
  Service: {
    2: { name: "spec", 1: "ports", 2: "selector", 3: "clusterIP", 4: "type" },
    3: "status",
  },
  StatefulSet: replicated,
};
