/**
 * Clients that create, change and delete objects of Kubernetes, and a watch on all of them. A request without a clear answer is
 * repeated after a look at the object, as Kubernetes' own controllers do it.
 */
import { patienceMs, within } from "../../../test/support/within.js";
import type { KubeApiServer } from "./api-server.js";
import { compareObjects, type KubeObject, type KubeWatchEvent } from "./objects.js";

const namespace = "faults";
const path = `/api/v1/namespaces/${namespace}/configmaps`;
/** The last object. When the watch has shown it, all events before it are there. */
const last = "last";

export interface Change {
  readonly name: string;
  /** Undefined: it was deleted. */
  readonly count: string | undefined;
  /** Undefined for a deletion, whose answer does not tell it. */
  readonly version: number | undefined;
}

export interface History {
  /** Those that were acknowledged, in the order of their answers. */
  readonly changes: readonly Change[];
  readonly events: readonly KubeWatchEvent[];
  /** Names and counts in the list at the end. */
  readonly stored: ReadonlyMap<string, string>;
}

export class ConfigMaps implements Disposable {
  private readonly changes: Change[] = [];
  private readonly events: KubeWatchEvent[] = [];
  private readonly watching = new AbortController();
  private readonly lastSeen: Promise<void>;
  private readonly clients: readonly Promise<void>[];
  private stopped = false;

  private constructor(
    private readonly server: KubeApiServer,
    clients: number,
    version: number,
  ) {
    this.lastSeen = this.watch(version);
    // Reported by `check`.
    this.lastSeen.catch(() => {});
    this.clients = Array.from({ length: clients }, (_, client) => this.run(client));
    for (const client of this.clients) client.catch(() => {});
  }

  static async start(server: KubeApiServer, clients: number): Promise<ConfigMaps> {
    await server.create("/api/v1/namespaces", { metadata: { name: namespace } });
    const { version } = await server.list(path);
    return new ConfigMaps(server, clients, version);
  }

  /** Resolves when this object was written `times` times. */
  async write(name: string, times: number): Promise<void> {
    for (let count = 1; count <= times; count++)
      await within(patienceMs(1), `change ${count} of ${name}`, this.change(name, String(count)));
  }

  /** Ends the clients. Returns the number of acknowledged changes. Throws if one is lost, or if the watch or the list is wrong. */
  async check(): Promise<number> {
    this.stopped = true;
    await Promise.all(this.clients);
    await this.write(last, 1);
    await within(patienceMs(this.changes.length), "the last event", this.lastSeen);
    checkHistory({ changes: this.changes, events: this.events, stored: await this.list() });
    return this.changes.length;
  }

  stop(): void {
    this.stopped = true;
    this.watching.abort();
  }

  [Symbol.dispose](): void {
    this.stop();
  }

  private async run(client: number): Promise<void> {
    for (let at = 0; !this.stopped; at++) {
      const name = `client-${client}-${at}`;
      await this.write(name, 3);
      if (at % 2 === 0) await this.remove(name);
    }
  }

  private async change(name: string, count: string): Promise<void> {
    while (true) {
      const found = await this.read(name);
      if (found?.data?.count === count) return this.note(found);
      const object = { metadata: found?.metadata ?? { name }, data: { count } };
      const { status, body } =
        found === undefined
          ? await this.server.ask("POST", path, object)
          : await this.server.ask("PUT", `${path}/${name}`, object);
      if (status === 200 || status === 201) return this.note(body as KubeObject);
    }
  }

  private async remove(name: string): Promise<void> {
    while (true) {
      const { status } = await this.server.ask("DELETE", `${path}/${name}`);
      if (status !== 200 && status !== 404) continue;
      this.changes.push({ name, count: undefined, version: undefined });
      return;
    }
  }

  private async read(name: string): Promise<KubeObject | undefined> {
    while (true) {
      const { status, body } = await this.server.ask("GET", `${path}/${name}`);
      if (status === 200) return body as KubeObject;
      if (status === 404) return undefined;
    }
  }

  private note({ metadata, data }: KubeObject): void {
    this.changes.push({
      name: metadata.name,
      count: data?.count,
      version: Number(metadata.resourceVersion),
    });
  }

  /** Resolves with the event of the last object. */
  private async watch(version: number): Promise<void> {
    const note = (event: KubeWatchEvent): void => {
      this.events.push(event);
      if (event.object.metadata.name === last) this.watching.abort();
    };
    const end = await this.server.watch(path, version, note, this.watching.signal);
    if (this.events.at(-1)?.object.metadata.name !== last) throw new Error(`the watch has ended: ${end}`);
  }

  private async list(): Promise<ReadonlyMap<string, string>> {
    const { items } = await this.server.list<KubeObject>(path);
    return new Map(items.flatMap(({ metadata, data }) => (data?.count ? [[metadata.name, data.count]] : [])));
  }
}

/** Throws if the list or the watch does not show every acknowledged change. */
export function checkHistory({ changes, events, stored }: History): void {
  const expected = new Map<string, string>();
  for (const { name, count } of changes)
    if (count === undefined) expected.delete(name);
    else expected.set(name, count);
  compareObjects("the list", stored, expected);
  compareObjects("the watch", replay(events), expected);
  const seen = new Set(events.map(({ type, object }) => eventKey(object, type === "DELETED")));
  for (const { name, count, version } of changes) {
    const key = count === undefined ? `${name} deleted` : `${name} ${count} ${version}`;
    if (!seen.has(key)) throw new Error(`the watch has no event for ${key}`);
  }
}

/** What a client has that only watches. */
function replay(events: readonly KubeWatchEvent[]): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const { type, object } of events)
    if (type === "DELETED") found.delete(object.metadata.name);
    else if (object.data?.count) found.set(object.metadata.name, object.data.count);
  return found;
}

function eventKey({ metadata, data }: KubeObject, isDeleted: boolean): string {
  return isDeleted
    ? `${metadata.name} deleted`
    : `${metadata.name} ${data?.count} ${metadata.resourceVersion}`;
}
