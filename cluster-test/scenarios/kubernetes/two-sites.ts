/**
 * An API server of Kubernetes and a client of npm's `etcd3` list the members of a primary and of its standby, which have
 * `--standby-forward`. They work through a switchover, a failover under load, and a failover that loses writes which the API server has
 * seen. After each, the compactor of the API server must compact again.
 */
import type { QuorateClient } from "../../../src/client/index.js";
import { deferred } from "../../../test/support/cleanup.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { patienceMs, within } from "../../../test/support/within.js";
import { Etcd3Writer } from "../../clients/etcd3-writer.js";
import { caughtUp, switchOver } from "../standby/standby.js";
import { KubeApiServer } from "./api-server.js";
import { ConfigMaps } from "./config-maps.js";
import { Mirror } from "./mirror.js";
import { compareObjects, type KubeObject, versionsOf } from "./objects.js";

export interface TwoSitesOptions {
  /** Path of kube-apiserver. */
  readonly program: string;
  /** Of each site. */
  readonly members: number;
  readonly log: (line: string) => void;
}

/** From the end of `standby promote` to the next write of each client, ms. */
interface Recovery {
  readonly kubernetesMs: number;
  readonly etcd3Ms: number;
}

export interface TwoSitesReport {
  /** Of Kubernetes' objects, around the switchover. */
  readonly changes: number;
  readonly failover: Recovery;
  readonly failoverWithLoss: Recovery;
  readonly etcd3Puts: number;
}

interface Site {
  readonly members: ProcessCluster;
  readonly client: QuorateClient;
}

const path = "/api/v1/namespaces/default/configmaps";
/** The compactor writes this key before each compaction. */
const compactorKey = "compact_rev_key";
const compactorFailure = /compact failed/;

export async function runTwoSites(binary: ServerBinary, options: TwoSitesOptions): Promise<TwoSitesReport> {
  await using cleanup = new AsyncDisposableStack();
  const startSite = async (primary?: Site): Promise<Site> => {
    const extraArgs = [
      "--standby-forward",
      ...(primary ? [`--standby-of=${primary.members.urls.join()}`] : []),
    ];
    // Either site may be the standby when it starts again.
    const members = await ProcessCluster.start(binary, {
      count: options.members,
      extraArgs,
      isStandby: true,
    });
    return { members: cleanup.use(members), client: cleanup.use(members.connect()) };
  };
  const a = await startSite();
  const b = await startSite(a);
  await caughtUp(b.client);
  const endpoints = [...a.members.endpoints, ...b.members.endpoints];
  await using server = await KubeApiServer.start(options.program, endpoints, {
    args: ["--etcd-compaction-interval=3s"],
  });
  const etcd3 = await Etcd3Writer.start(endpoints);
  await using _etcd3 = deferred(() => etcd3.stop());
  const watching = new AbortController();
  await using _watching = deferred(() => watching.abort());
  const run = new TwoSitesRun({
    server,
    etcd3,
    mirror: new Mirror(server, path, watching.signal),
    log: options.log,
  });
  const changes = await run.switchOver(a, b);
  const failover = await run.failOver(b, a);
  const failoverWithLoss = await run.failOverWithLoss(a, b);
  return { changes, failover, failoverWithLoss, etcd3Puts: etcd3.puts };
}

interface Clients {
  readonly server: KubeApiServer;
  readonly etcd3: Etcd3Writer;
  readonly mirror: Mirror<KubeObject>;
  readonly log: (line: string) => void;
}

class TwoSitesRun {
  /** Objects that no failover may lose. */
  private readonly confirmed: string[] = [];

  constructor(private readonly clients: Clients) {}

  /** No client may notice it. Returns the number of changes that were checked. */
  async switchOver(primary: Site, standby: Site): Promise<number> {
    const { server, etcd3, log } = this.clients;
    using maps = await ConfigMaps.start(server, 4);
    await this.compacted(primary);
    await maps.write("before", 50);
    await switchOver(standby.client);
    await maps.write("after", 50);
    await this.compacted(standby);
    const changes = await maps.check();
    await etcd3.served();
    const failures = [...etcd3.failures, ...server.logged(compactorFailure)];
    if (failures.length > 0) throw new Error(`clients noticed the switchover:\n${failures.join("\n")}`);
    log(
      `switchover: ${changes} changes and their events are there, no compaction and no put of etcd3 failed`,
    );
    return changes;
  }

  async failOver(primary: Site, standby: Site): Promise<Recovery> {
    await this.follow(standby, primary);
    await primary.members.killAll();
    return this.promote(standby, "failover");
  }

  /** The standby is down while the primary accepts its last writes. */
  async failOverWithLoss(primary: Site, standby: Site): Promise<Recovery> {
    const { mirror } = this.clients;
    await standby.members.restartAll();
    await this.follow(standby, primary);
    await standby.members.killAll();
    await this.create("lost");
    await primary.members.killAll();
    await standby.members.restartAll();
    const recovery = await this.promote(standby, "failover-with-loss");
    if (mirror.objects.has("lost")) throw new Error("the API server still shows an object that was lost");
    return recovery;
  }

  private async follow(standby: Site, primary: Site): Promise<void> {
    await standby.client.standby.begin(primary.members.urls);
    await caughtUp(standby.client);
    const name = `confirmed-${this.confirmed.length}`;
    await this.create(name);
    await primary.client.standby.wait(0);
    this.confirmed.push(name);
  }

  private async promote(standby: Site, name: string): Promise<Recovery> {
    const { server, etcd3, mirror, log } = this.clients;
    await standby.client.standby.promote();
    const startedMs = performance.now();
    const timed = (work: Promise<unknown>) => work.then(() => Math.round(performance.now() - startedMs));
    const [kubernetesMs, etcd3Ms] = await Promise.all([timed(this.create(name)), timed(etcd3.served())]);
    await this.compacted(standby);
    const { items } = await server.list<KubeObject>(path);
    compareObjects("the watch", versionsOf([...mirror.objects.values()]), versionsOf(items));
    const missing = this.confirmed.find((each) => !mirror.objects.has(each));
    if (missing !== undefined) throw new Error(`${missing} is lost, although the standby had confirmed it`);
    log(
      `${name}: Kubernetes writes after ${kubernetesMs} ms, etcd3 after ${etcd3Ms} ms; the compactor continues`,
    );
    return { kubernetesMs, etcd3Ms };
  }

  /** Resolves when the watch has shown the object. */
  private async create(name: string): Promise<void> {
    const { server, mirror } = this.clients;
    await server.create(path, { metadata: { name } });
    await within(
      patienceMs(1),
      `the event of ${name}`,
      mirror.until(() => mirror.objects.has(name)),
    );
  }

  /** Resolves when the compactor has dropped the revision that is the newest now. */
  private async compacted({ client }: Site): Promise<void> {
    const { revision } = (await client.kv.get(compactorKey)).header!;
    const isKept = () =>
      client.kv.get(compactorKey, { revision }).then(
        () => true,
        (error: Error) => (error.message.includes("has been compacted") ? false : Promise.reject(error)),
      );
    const dropped = async (): Promise<void> => {
      for await (const _ of client.watch(compactorKey)) if (!(await isKept())) return;
    };
    await within(patienceMs(1), `a compaction above revision ${revision}`, dropped());
  }
}
