/** One pod, from its start to its deletion: runs its container, probes it, and reports its status. */
import { setTimeout as delay } from "node:timers/promises";
import type { KubeApiServer } from "../../../cluster-test/kubernetes/api-server.js";
import { type Container, type Image, runContainer } from "../../package/container.js";
import { httpGet } from "../../support/http-get.js";
import type { Pod, Probe } from "./objects.js";
import { createSandbox, type Sandbox } from "./pod-sandbox.js";
import type { Volumes } from "./volumes.js";

/** Shorter than the probes' own periods, to save time. A probe still has to fail for as long as its settings say. */
const probeMs = 500;

export class RunningPod {
  readonly createdMs = performance.now();
  /** One for each start. */
  readonly containers: Container[] = [];
  hasStarted = false;
  isReady = false;
  /** Resolves when the last container has exited. */
  readonly ended: Promise<void>;
  private isEnding = false;
  private readonly sandbox: Promise<Sandbox>;

  constructor(
    readonly pod: Pod,
    bundle: string,
    private readonly deps: {
      readonly server: KubeApiServer;
      readonly image: Image;
      readonly volumes: Volumes;
    },
  ) {
    this.sandbox = createSandbox(pod, bundle, deps.volumes);
    this.ended = this.run(bundle);
  }

  get container(): Container {
    return this.containers.at(-1)!;
  }

  get log(): string {
    return this.containers
      .flatMap(({ process }) => [...process.stdout.lines, ...process.stderr.lines])
      .join("\n");
  }

  /** Shuts the container down, and deletes the pod. */
  async terminate(): Promise<void> {
    if (this.isEnding) return;
    this.isEnding = true;
    await this.containers.at(-1)?.stop();
    await this.crash();
    await this.delete();
  }

  /** As if its node had lost power. The API server keeps the pod until `delete`. */
  async crash(): Promise<void> {
    this.isEnding = true;
    await (await this.sandbox).disconnect();
    await this.containers.at(-1)?.kill();
    await this.ended;
  }

  async delete(): Promise<void> {
    await this.deps.server.insist("DELETE", `${this.path}?gracePeriodSeconds=0`);
  }

  private get path(): string {
    return `/api/v1/namespaces/${this.pod.metadata.namespace}/pods/${this.pod.metadata.name}`;
  }

  private async run(bundle: string): Promise<void> {
    // A pod without a node is deleted at once, without a shutdown.
    const binding = { metadata: { name: this.pod.metadata.name }, target: { name: "node" } };
    await this.deps.server.create(`${this.path}/binding`, binding);
    const { settings } = await this.sandbox;
    while (!this.isEnding) {
      this.containers.push(runContainer(this.deps.image, bundle, settings));
      await this.report("Running", false);
      if (this.pod.spec.restartPolicy === "Never")
        return this.report((await this.container.process.exited).code === 0 ? "Succeeded" : "Failed", false);
      await this.probe();
      await this.report("Running", false);
    }
  }

  /** Resolves when the container has exited, or was killed for a probe. */
  private async probe(): Promise<void> {
    const [{ startupProbe, readinessProbe, livenessProbe }] = this.pod.spec.containers;
    let liveMs = performance.now();
    let readyMs = Number.NEGATIVE_INFINITY;
    const tolerates = (probe: Probe, passedMs: number): boolean =>
      performance.now() - passedMs < 1000 * probe.periodSeconds * probe.failureThreshold;
    this.hasStarted = false;
    while (this.container.process.running) {
      const vital: Probe = this.hasStarted ? livenessProbe! : startupProbe!;
      if (await this.passes(vital)) [this.hasStarted, liveMs] = [true, performance.now()];
      else if (!tolerates(vital, liveMs)) await this.container.kill();
      if (this.hasStarted && (await this.passes(readinessProbe!))) readyMs = performance.now();
      if (tolerates(readinessProbe!, readyMs) !== this.isReady) await this.report("Running", !this.isReady);
      await delay(probeMs);
    }
  }

  private async passes({ httpGet: { path, port }, timeoutSeconds }: Probe): Promise<boolean> {
    const { containerPort } = this.pod.spec.containers[0].ports!.find(({ name }) => name === port)!;
    const url = `http://${(await this.sandbox).address}:${containerPort}${path}`;
    const answer = httpGet(url, 1000 * timeoutSeconds).catch(() => undefined);
    return (
      (await Promise.race([answer, this.container.process.exited.then(() => undefined)]))?.status === 200
    );
  }

  private async report(phase: string, isReady: boolean): Promise<void> {
    const { address } = await this.sandbox;
    const ready = { type: "Ready", status: isReady ? "True" : "False", lastTransitionTime: new Date() };
    const status = { phase, podIP: address, podIPs: [{ ip: address }], conditions: [ready] };
    await this.deps.server.insist("PATCH", `${this.path}/status`, { status });
    this.isReady = isReady;
  }
}
