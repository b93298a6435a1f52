/** A copy of one collection that a watch keeps up to date, as the controllers of Kubernetes have it. */
import type { KubeApiServer } from "./api-server.js";
import type { KubeObject, KubeWatchEvent } from "./objects.js";

export class Mirror<Item extends KubeObject> {
  readonly objects = new Map<string, Item>();
  /** How often the server no longer had the next events, so that the copy was replaced by a list. */
  relists = 0;
  /** Rejects if the watch fails. */
  readonly ended: Promise<void>;
  private readonly observers = new Set<() => void>();

  constructor(
    private readonly server: KubeApiServer,
    readonly path: string,
    signal: AbortSignal,
  ) {
    this.ended = this.follow(signal);
    // Reported by `until`.
    this.ended.catch(() => {});
  }

  /** Calls `observer` after each change of the copy. */
  observe(observer: () => void): void {
    this.observers.add(observer);
  }

  /** Resolves as soon as `holds` returns true. Rejects if the watch ends before. */
  until(holds: () => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      const look = (): void => {
        if (!holds()) return;
        this.observers.delete(look);
        resolve();
      };
      this.observe(look);
      look();
      this.ended.then(() => reject(new Error(`the watch of ${this.path} was stopped`)), reject);
    });
  }

  private async follow(signal: AbortSignal): Promise<void> {
    const note = ({ type, object }: KubeWatchEvent<Item>): void => {
      if (type === "DELETED") this.objects.delete(object.metadata.name);
      else this.objects.set(object.metadata.name, object);
      this.notify();
    };
    while (true) {
      const { version, items } = await this.server.list<Item>(this.path);
      this.objects.clear();
      for (const item of items) this.objects.set(item.metadata.name, item);
      this.notify();
      if ((await this.server.watch(this.path, version, note, signal)) === "aborted") return;
      this.relists++;
    }
  }

  private notify(): void {
    for (const observer of this.observers) observer();
  }
}
