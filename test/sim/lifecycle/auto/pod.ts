/** A host that peers reach by its name, and that has a new address for them at each start. Clients keep its fixed address. */
import { Host } from "../host.js";
import { peerPort } from "../system/net.js";
import type { Process } from "../system/process.js";
import { File } from "../system/volume.js";

export const serviceName = "members";
export const sizeFile = "size";

/** The log lines that announce a step in a member's life. */
const stepCallers = /lifecycle|auto|set-aside|member\/start|membership/;

export class Pod extends Host {
  dnsDelaySeconds = (): number => 0;
  /** Called at each start, and whenever the member logs a step. */
  stepping = (_process: Process): void => {};
  private starts = 0;
  /** The address that DNS has. It stays there while the member is down. */
  private published: string | undefined;

  get hostName(): string {
    return `${this.name}.${serviceName}`;
  }

  get hasCrashed(): boolean {
    return this.member?.alive === false;
  }

  override get peerUrl(): string {
    return `http://${this.hostName}:${peerPort}`;
  }

  protected override get listenPeerUrl(): string {
    return `http://${this.podAddress}:${peerPort}`;
  }

  private get podAddress(): string {
    return `10.2.${this.starts % 256}.${this.address.split(".").at(-1)}`;
  }

  override start(once?: readonly string[]): void {
    if (this.member?.alive === true) return;
    this.starts++;
    super.start(once);
    const { starts, world, namespace } = this;
    // Until then, the name leads to the last address, or is unknown.
    if (world.dice.chance(0.5)) namespace.names.delete(this.hostName);
    void world.pause(this.dnsDelaySeconds()).then(() => this.starts === starts && this.publish());
    this.stepping(this.member!);
  }

  publish(): void {
    const { names } = this.namespace;
    this.unpublish();
    this.published = this.podAddress;
    names.set(this.hostName, [this.published]);
    names.set(serviceName, [...names.get(serviceName)!, this.published]);
  }

  /** Its volume stays. */
  delete(): void {
    this.stop();
    this.starts++;
    this.unpublish();
  }

  /** Stops the member, and flips a bit in one of its files. Call the result to undo that. */
  corrupt(): () => void {
    const { dice, trace } = this.world;
    this.stop();
    const pattern = dice.pick([/^store\/active$/, /^lineage$/, /\.wal$/]);
    const [path, file] = [...this.data.walk()].findLast(([name]) => pattern.test(name))!;
    trace.event(`${this.label} has a corrupt ${path}`);
    const flip = (): void => {
      (file as File).bytes[9]! ^= 1;
    };
    flip();
    return flip;
  }

  mountSize(size: number): void {
    this.root.set(sizeFile, Object.assign(new File(), { bytes: Buffer.from(`${size}\n`) }));
  }

  protected override logged(line: string): void {
    super.logged(line);
    if (stepCallers.test(JSON.parse(line).caller) && this.member !== undefined) this.stepping(this.member);
  }

  private unpublish(): void {
    const { names } = this.namespace;
    for (const name of [this.hostName, serviceName])
      names.set(name, names.get(name)?.filter((address) => address !== this.published) ?? []);
  }
}
