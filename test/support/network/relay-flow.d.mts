import type { Socket } from "node:net";

/** What the network does to one direction of a connection. */
export interface RelayPath {
  /** How long the next chunk takes. */
  latencyMs(): number;
  /** True holds back all data until the next call of `pump`. */
  isHeld(): boolean;
  /** Called when the target has got all data and the end. */
  ended(): void;
}

/** Carries the data and the end of `source` to `target`, in order. Raft bounds what waits here: a sender needs answers to continue. */
export class RelayFlow {
  constructor(source: Socket, target: Socket, path: RelayPath);
  /** Passes on what is due. */
  pump(): void;
  /** Closes both sockets at once. */
  destroy(): void;
}
