/**
 * A candidate of an election, as in Go's `concurrency` package. It writes its key, and waits until all older keys are deleted. Each watch
 * starts at the very revision of a read, and the candidate never looks for its own key again. Only `compacted` tells it that its key may be lost.
 */
import { utf8Text } from "../../../../src/base/bytes.js";
import { toKeyRange } from "../../../../src/client/bytes.js";
import { Violation } from "../../checks/violation.js";
import { type EtcdWatch, revisionAfter } from "../../clients/etcd-watch.js";
import { type Store, timeoutMs } from "./store.js";

export const electionPrefix = "election/";

export class Candidate {
  private hasLeft = false;
  private watch: EtcdWatch | undefined;

  constructor(
    readonly key: string,
    private readonly store: Store,
  ) {}

  /** `created` is the revision of its key. Resolves when it leads or has given up. Throws Violation if it leads without its key. */
  async campaign(created: bigint): Promise<void> {
    for (;;) {
      const queue = await this.store.call((kv) =>
        kv.get(electionPrefix, { prefix: true, sortBy: "create", timeoutMs }),
      );
      if (queue === undefined || this.hasLeft) return;
      const predecessor = queue.kvs.findLast(({ createRevision }) => createRevision < created);
      if (predecessor === undefined) {
        if (queue.kvs.some(({ key }) => utf8Text(key) === this.key)) return;
        throw new Violation("leader", `${this.key} of revision ${created} leads, although its key is lost`);
      }
      if (!(await this.waitDelete(predecessor.key, Number(queue.header!.revision)))) return;
    }
  }

  /** Call this before its key is deleted. */
  leave(): void {
    this.hasLeft = true;
    this.watch?.end();
  }

  /** False if the watch was compacted, or the candidate has left. */
  private async waitDelete(key: Uint8Array, revision: number): Promise<boolean> {
    let startRevision = revision;
    let isDeleted = false;
    while (!isDeleted && !this.hasLeft) {
      this.watch = await this.store.watch({ ...toKeyRange(key, {}), startRevision }, (response) => {
        startRevision = Math.max(startRevision, revisionAfter(response) + 1);
        isDeleted = response.events.some(({ kv }) => kv!.version === 0n);
        if (isDeleted) this.watch?.end();
      });
      if ((await this.watch.ended) === "compacted") return false;
    }
    return isDeleted;
  }
}
