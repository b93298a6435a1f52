/**
 * A cache whose one watch serves other clients, as in an API server of Kubernetes or in etcd's `grpc-proxy`. Its own copy may have no lost
 * write, while one of its clients has got one from another cache. Only `compacted` makes that client read again.
 */
import { toKeyRange } from "../../../../src/client/bytes.js";
import type { WatchResponse } from "../../../../src/gen/etcdserver.js";
import { type EtcdWatch, KeyCopy, revisionAfter } from "../../clients/etcd-watch.js";
import { type Store, timeoutMs } from "./store.js";

export const objectPrefix = "object/";

export class SharedCache {
  copy = new KeyCopy(new Map(), 0);
  /** While this is set, the cache hears nothing from the store. */
  isCutOff = false;
  /** The revision of the last list, and what the watch has sent since. */
  private history = { from: 0, responses: [] as WatchResponse[] };
  private watch: EtcdWatch | undefined;

  constructor(
    readonly name: string,
    private readonly store: Store,
  ) {}

  async run(): Promise<never> {
    const { store } = this;
    for (;;) {
      await store.pause();
      if (this.isCutOff) continue;
      const listed = await store.call((kv) => kv.get(objectPrefix, { prefix: true, timeoutMs }));
      if (listed === undefined) continue;
      this.copy = KeyCopy.of(listed);
      this.history = { from: this.copy.revision, responses: [] };
      await this.followUntilCompacted();
    }
  }

  cutOff(): void {
    this.isCutOff = true;
    this.watch?.end();
  }

  /** Brings a client's copy up to date. The client gets a list only if its revision is from before the cache's own. */
  serve(copy: KeyCopy): KeyCopy {
    if (copy.revision < this.history.from) return this.copy.clone();
    for (const response of this.history.responses) {
      const events = response.events.filter(({ kv }) => kv!.modRevision > copy.revision);
      if (revisionAfter(response) > copy.revision) copy.take({ ...response, events });
    }
    return copy;
  }

  private async followUntilCompacted(): Promise<void> {
    const { store, copy, history } = this;
    do {
      while (this.isCutOff) await store.pause();
      const range = { ...toKeyRange(objectPrefix, { prefix: true }), startRevision: copy.revision + 1 };
      this.watch = await store.watch(range, (response) => {
        copy.take(response);
        history.responses.push(response);
      });
      if (this.isCutOff) this.watch.end();
    } while ((await this.watch.ended) === "broken");
  }
}
