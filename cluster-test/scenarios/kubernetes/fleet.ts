/** Nodes and deployments that exist on paper. A roll gives a deployment a new template, so that all its pods are replaced. */
import type { QuorateClient } from "../../../src/client/index.js";
import type { KubeApiServer } from "./api-server.js";
import { Mirror } from "./mirror.js";
import type { Deployment, KubeObject, Pod } from "./objects.js";
import { isComplete, type Outcome, rollOf, type Views } from "./outcome.js";

export interface FleetSize {
  readonly nodes: number;
  readonly deployments: number;
  /** Pods of each deployment. */
  readonly replicas: number;
}

const rollingAtOnce = 4;
const room = { cpu: "64", memory: "256Gi", pods: "250" };

export class Fleet {
  /** Rejects if a watch fails. */
  readonly ended: Promise<unknown>;
  /** Rolls that are complete. */
  rolled = 0;
  private readonly nodes: Mirror<KubeObject>;
  private readonly deployments: Mirror<Deployment>;
  private readonly pods: Mirror<Pod>;
  private readonly watching = new AbortController();
  private readonly nodeNames: string[] = [];
  /** The newest acknowledged roll of each deployment. */
  private readonly rolls = new Map<string, string>();
  /** The deployments that do not roll now. The first is the next to roll. */
  private readonly resting: string[] = [];

  constructor(
    private readonly server: KubeApiServer,
    private readonly size: FleetSize,
  ) {
    const { signal } = this.watching;
    this.nodes = new Mirror(server, "/api/v1/nodes", signal);
    this.deployments = new Mirror(server, "/apis/apps/v1/namespaces/default/deployments", signal);
    this.pods = new Mirror(server, "/api/v1/namespaces/default/pods", signal);
    this.ended = Promise.all(this.mirrors.map(({ ended }) => ended));
  }

  get relists(): number {
    return this.mirrors.reduce((sum, { relists }) => sum + relists, 0);
  }

  /** Resolves when all pods run. */
  async create(): Promise<void> {
    for (let at = 0; at < this.size.nodes; at++) {
      const node = { metadata: { name: `node-${at}` }, status: { allocatable: room, capacity: room } };
      await this.server.create(this.nodes.path, node);
      this.nodeNames.push(node.metadata.name);
    }
    for (let at = 0; at < this.size.deployments; at++) {
      const name = `app-${at}`;
      const spec = {
        replicas: this.size.replicas,
        selector: { matchLabels: { app: name } },
        template: template(name, "0"),
      };
      const deployment: Deployment = { metadata: { name }, spec };
      await this.server.create(this.deployments.path, deployment);
      this.rolls.set(name, "0");
      this.resting.push(name);
    }
    await Promise.all([...this.rolls.keys()].map((name) => this.complete(name)));
  }

  /** Rolls the next `count` deployments. Resolves when the old pods are gone. */
  async rollNext(count: number): Promise<void> {
    let begun = 0;
    await this.rollWhile(() => begun++ < count);
    await this.pods.until(() => this.pods.objects.size === this.size.deployments * this.size.replicas);
  }

  /** Rolls the deployments in turn, and asks `goesOn` before each. Resolves when the last roll is complete. */
  async rollWhile(goesOn: () => boolean): Promise<void> {
    const lane = async (): Promise<void> => {
      while (goesOn()) {
        const name = this.resting.shift()!;
        await this.roll(name);
        this.resting.push(name);
      }
    };
    await Promise.all(Array.from({ length: Math.min(rollingAtOnce, this.size.deployments) }, lane));
  }

  /** Resolves when a pod runs that does not exist yet. For that, both controllers and kwok must work. */
  nextPodRuns(): Promise<void> {
    const known = new Set(this.pods.objects.keys());
    const isNew = ({ metadata, status }: Pod): boolean =>
      status?.phase === "Running" && !known.has(metadata.name);
    return this.pods.until(() => [...this.pods.objects.values()].some(isNew));
  }

  /** The deployments that are not complete, for a message. */
  unfinished(): string {
    const open = [...this.deployments.objects.values()].filter((one) => !isComplete(one));
    return open.map(({ metadata, status }) => `${metadata.name} ${JSON.stringify(status)}`).join("\n");
  }

  /** The controllers must have stopped, so that nothing changes any more. */
  async outcome(store: QuorateClient): Promise<Outcome> {
    const spec = { replicas: 0, selector: { matchLabels: { app: "last" } }, template: template("last", "0") };
    return {
      acknowledged: { nodes: this.nodeNames, replicas: this.size.replicas, rolls: this.rolls },
      nodes: await this.views(this.nodes, {}, store, "/registry/minions/"),
      deployments: await this.views(this.deployments, { spec }, store, "/registry/deployments/default/"),
      pods: await this.views(this.pods, { spec: spec.template.spec }, store, "/registry/pods/default/"),
    };
  }

  stop(): void {
    this.watching.abort();
  }

  private get mirrors() {
    return [this.nodes, this.deployments, this.pods];
  }

  private async roll(name: string): Promise<void> {
    const roll = `${Number(this.rolls.get(name)) + 1}`;
    const change = { spec: { template: template(name, roll) } };
    const { status, body } = await this.server.insist("PATCH", `${this.deployments.path}/${name}`, change);
    if (status !== 200) throw new Error(`${name} was not changed: ${JSON.stringify(body)}`);
    this.rolls.set(name, roll);
    await this.complete(name);
    this.rolled++;
  }

  private complete(name: string): Promise<void> {
    return this.deployments.until(() => {
      const found = this.deployments.objects.get(name);
      return found !== undefined && rollOf(found) === this.rolls.get(name) && isComplete(found);
    });
  }

  /** `fields` are those of a valid object, which is created and deleted: when the watch has shown that, it has shown all. */
  private async views<Item extends KubeObject>(
    mirror: Mirror<Item>,
    fields: object,
    store: QuorateClient,
    prefix: string,
  ): Promise<Views<Item>> {
    await this.server.create(mirror.path, { metadata: { name: "last" }, ...fields });
    await mirror.until(() => mirror.objects.has("last"));
    await this.server.insist("DELETE", `${mirror.path}/last`);
    await mirror.until(() => !mirror.objects.has("last"));
    const { version, items } = await this.server.list<Item>(mirror.path);
    const { kvs } = await store.kv.get(prefix, { prefix: true, keysOnly: true, revision: version });
    const stored = kvs.map(
      ({ key, modRevision }) => [Buffer.from(key).toString().slice(prefix.length), `${modRevision}`] as const,
    );
    return { listed: items, watched: [...mirror.objects.values()], stored: new Map(stored) };
  }
}

function template(app: string, roll: string) {
  return { metadata: { labels: { app, roll } }, spec: { containers: [{ name: "app", image: "none" }] } };
}
