/**
 * Members of one cluster must have the same state after the same entry. The store of a standby takes many revisions in one
 * entry, and is replaced as a whole, so the finer checks of state-checks.ts do not fit.
 */
import type { Index } from "../../../src/base/brand.js";
import { bytesToLatin1 } from "../../../src/base/bytes.js";
import { LongEntry } from "../../../src/core/apply/applier.js";
import { decodeRaftRequest } from "../../../src/core/apply/raft-request.js";
import type { ReplicatedState } from "../../../src/core/member/replicated-state.js";
import type { RevisionStore } from "../../../src/core/ports/revision-store.js";
import type { History } from "../checks/history.js";
import type { ProcessDeps } from "../machine/member-process.js";
import type { Process } from "../machine/process.js";
import type { Origins } from "./origins.js";

export class Agreement {
  /** True in a forced cluster. It has one member, and a log that `history` does not know. */
  isAlone = false;

  constructor(
    private readonly history: History,
    private readonly origins: Origins,
  ) {}

  get checks(): ProcessDeps["checks"] {
    return {
      core: () => {},
      restored: async (process, store, state) => this.restored(process, store, state),
    };
  }

  private restored(process: Process, store: RevisionStore, state: ReplicatedState): void {
    if (!this.isAlone)
      this.history.checkConfiguration(process.name, store.durableApplied.index, state.confState);
    this.watch(process, state);
  }

  private watch({ name }: Process, state: ReplicatedState): void {
    const { history } = this;
    const setConfState = state.setConfState.bind(state);
    state.setConfState = (confState, index) => {
      if (!this.isAlone) history.configure(name, index, confState);
      setConfState(confState, index);
    };
    const applied = (data: Uint8Array, index: Index): void => {
      const { revision, compactedRevision } = state.mvcc;
      const requestId = data.length === 0 ? 0n : decodeRaftRequest(data).id;
      history.apply(name, index, { requestId, outcome: "", revision, compacted: compactedRevision });
    };
    const note = (data: Uint8Array): void => {
      if (!state.standby.isReadOnly) this.origins.applied(bytesToLatin1(data), state.standby.timelines, this);
    };
    const prepare = state.applier.prepare.bind(state.applier);
    state.applier.prepare = (data, index) => {
      const begun = prepare(data, index, () => true);
      if (begun !== undefined) note(data);
      return begun;
    };
    const begin = state.applier.begin.bind(state.applier);
    state.applier.begin = (data, index) => {
      const begun = begin(data, index, () => true);
      note(data);
      if (!(begun instanceof LongEntry)) applied(data, index);
      return begun;
    };
  }
}
