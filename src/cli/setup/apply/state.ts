/** What `setup apply` knows when it chooses a step: what the directory wants, and what the hosts and the cluster have just reported. */
import type { Host, RotationPhase } from "../plan.js";

export interface WantedHost extends Host {
  /** The digest of each file of its folder, without the history. */
  readonly files: ReadonlyMap<string, string>;
}

export interface Wanted {
  readonly hosts: readonly WantedHost[];
  /** Former hosts, which may still run or vote. */
  readonly leaving: readonly Host[];
  /** As `history.ts` describes it. */
  readonly history: readonly string[];
  /** The ID of the last restore, or "". Data from before it belong to another cluster. */
  readonly generation: string;
  /** Where the data come from if no host has any. */
  readonly origin: "bootstrap" | "restore" | "none";
  /** The directory does not know yet that its cluster exists. */
  readonly isNew: boolean;
  /** `isNamed`: by this run, so that it also replaces a package that was installed by hand. */
  readonly package: { readonly digest: string; readonly isNamed: boolean } | undefined;
  readonly rotation: { readonly phase: RotationPhase; readonly lacksApps: boolean } | undefined;
  /** When a rotation may leave its first phase. */
  readonly dropsOldCa: "not yet" | "if unused" | "now";
  readonly revokedUsers: readonly string[];
  /** The addresses of the hosts whose other data may be moved aside. */
  readonly setAside: readonly string[];
}

export interface SeenHost {
  readonly kind: "seen";
  /** The first and the last line of its history. Undefined without files, and for the files of another cluster of 0.6.0. */
  readonly history: { readonly cluster: string; readonly version: string } | undefined;
  /** Who has last applied a directory there, and when; may be empty. */
  readonly appliedBy: string;
  /** Of the member in its settings; "" without any. */
  readonly name: string;
  readonly generation: string;
  readonly files: ReadonlyMap<string, string>;
  /** The digest of the package that `apply` has installed. */
  readonly package: "none" | "by hand" | { readonly digest: string };
  readonly hasData: boolean;
  readonly isEnabled: boolean;
  /** False while systemd waits to restart a member that has exited. */
  readonly isRunning: boolean;
  /** The member has started with other files or another program than the host has now. */
  readonly isRestartDue: boolean;
  /** It votes, has a quorum, and has caught up. */
  readonly isReady: boolean;
  readonly isLeader: boolean;
  /** Why it is not ready. */
  readonly reason: string;
}

/** "refused": SSH works, but the host is locked or gives no rights. */
export type HostState = SeenHost | { readonly kind: "unreachable" | "refused"; readonly reason: string };

export interface SeenCluster {
  readonly kind: "seen";
  readonly members: readonly {
    readonly name: string;
    readonly peerURLs: readonly string[];
    readonly isLearner: boolean;
  }[];
  /** Undefined unless it is self-managed. */
  readonly size: number | undefined;
  /** Read only if the directory has revoked one. */
  readonly users: readonly string[];
}

export interface Seen {
  /** By address, for the wanted hosts and the leaving ones. */
  readonly hosts: ReadonlyMap<string, HostState>;
  readonly cluster: SeenCluster | { readonly kind: "unreachable"; readonly reason: string };
}

export type HostStep =
  /** Records the directory's version, so that older copies are refused from now on. */
  | { readonly kind: "claim"; readonly host: Host }
  /** Stops and disables the service, and leaves its data. */
  | { readonly kind: "retire"; readonly host: Host }
  | { readonly kind: "set aside"; readonly host: Host; readonly withFiles: boolean }
  /** Installs files that a running member reloads. */
  | { readonly kind: "reload"; readonly host: Host; readonly files: readonly string[] }
  /** All three install the whole folder while the member is stopped. "restore" leaves it stopped. */
  | { readonly kind: "start" | "restart" | "restore"; readonly host: Host; readonly withPackage: boolean };

export type ClusterStep =
  | { readonly kind: "add member" | "remove member"; readonly host: Host }
  | { readonly kind: "scale"; readonly size: number }
  | { readonly kind: "replace users" | "adopt apps" | "continue rotation" }
  | { readonly kind: "note bootstrap" | "note departures" | "end restore" };

export type Step =
  | HostStep
  | ClusterStep
  | { readonly kind: "wait"; readonly reason: string }
  | { readonly kind: "refuse"; readonly reason: string }
  | { readonly kind: "done" };
