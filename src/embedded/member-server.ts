/** A member inside a program, for production: durable, with events, and with the program's own log. */
import { EventEmitter } from "node:events";
import { type Logger, silentLogger } from "../base/logger.js";
import { type ConnectOptions, connect, type QuorateClient } from "../client/index.js";
import { type EmbeddedServer, embedMember } from "../server/embed.js";
import { flagTexts, withAdvertisedUrls } from "./flag-texts.js";
import { keepProcessAlive, quietClock } from "./quiet-clock.js";
import { requireNode } from "./require-node.js";
import type { ServerFlags } from "./server-flags.js";

/** Flags as of the command `quorate server`, and the data directory, which has no default here. */
export interface ServerOptions extends ServerFlags {
  readonly dataDir: string;
  /** Gets what a member of its own would write to its log. Default: nothing is logged. */
  readonly logger?: Logger | undefined;
}

export interface Alarm {
  readonly memberId: bigint;
  readonly alarm: "NOSPACE" | "CORRUPT";
}

export interface ServerEvents {
  /** The member serves clients. Emitted again after it has rebuilt itself, or was forced. */
  ready: [];
  /** Another member leads, or none (undefined). */
  leader: [memberId: bigint | undefined];
  /** All alarms that are raised now, after a change. */
  alarm: [alarms: readonly Alarm[]];
  /** The member was removed from its cluster. It has stopped, and its data is of no more use. A self-managed one waits to rejoin instead. */
  removed: [];
  /** The member cannot continue, for example because its disk failed. It has stopped. Without a listener this ends the program. */
  error: [error: Error];
}

/**
 * One member of a cluster, or a cluster of one. Several can run in one process, with ports of their own. All keys are in the
 * memory of the process; when that is nearly full, requests that add data are refused. The program must not block the event
 * loop for longer than half of `electionTimeout`.
 */
export class QuorateServer extends EventEmitter<ServerEvents> implements AsyncDisposable {
  private server: EmbeddedServer | undefined;
  private opening: Promise<EmbeddedServer> | undefined;
  private stopping: Promise<void> | undefined;
  private leader: bigint | undefined;
  private alarms = "";
  private readonly giveUp = new AbortController();

  constructor(private readonly options: ServerOptions) {
    super();
    if (!options.dataDir) throw new TypeError("dataDir is missing: a server needs a directory for its data");
  }

  /**
   * Starts the member, and resolves when it serves: in a new cluster, that needs a majority of the members. Rejects if `stop`
   * is called before.
   */
  start(): Promise<this> {
    return keepProcessAlive(this.open());
  }

  private async open(): Promise<this> {
    requireNode("quorate/server");
    if (this.opening !== undefined) throw new Error("the server was started before");
    this.refuseAfterStop();
    const { logger = silentLogger, ...flags } = this.options;
    this.opening = embedMember(flagTexts(withAdvertisedUrls(flags)), {
      clock: quietClock,
      logger,
      holdsProcess: true,
      turned: () => this.noticeChanges(),
      reach: (ordinary) => ordinary,
      alone: false,
      guardsMemory: true,
      stopSignal: this.giveUp.signal,
    });
    // After a failure, for example a port in use, the program may try again.
    this.opening.catch(() => {
      this.opening = undefined;
    });
    await this.serve(await this.opening);
    return this;
  }

  /** Resolves when `server` serves, or the member that has replaced it. */
  private async serve(server: EmbeddedServer): Promise<void> {
    this.server = server;
    const next = this.followEnd(server);
    next.catch(() => {}); // Handled below, unless the start fails first.
    const isReplaced = server.ended.then((end) => restarts(end) || server.ready.then(() => false));
    if (await Promise.race([isReplaced, server.ready.then(() => false)])) return next;
    next.catch((error: Error) => this.stopping ?? this.end(() => this.emit("error", error)));
    this.refuseAfterStop();
    this.noticeChanges();
    this.emit("ready");
  }

  /** Rejects if a restart fails. */
  private async followEnd(server: EmbeddedServer): Promise<void> {
    const end = await server.ended;
    if (!restarts(end)) {
      void this.end(() => (end.kind === "failed" ? this.emit("error", end.error) : this.emit("removed")));
      return;
    }
    this.refuseAfterStop();
    this.server = undefined;
    this.noticeLeader(undefined);
    this.opening = server.restart(end);
    await this.serve(await this.opening);
  }

  /** Where clients reach the member. */
  get endpoints(): readonly string[] {
    return this.server?.clientUrls ?? [];
  }

  /** Undefined before the start. */
  get memberId(): bigint | undefined {
    return this.server?.member.memberId;
  }

  get isLeader(): boolean {
    return this.leader !== undefined && this.leader === this.memberId;
  }

  /** A client of this member. Close it after use. */
  client(options: Omit<ConnectOptions, "endpoints"> = {}): QuorateClient {
    return connect({ learnEndpoints: false, ...options, endpoints: [...this.endpoints] });
  }

  /** Hands leadership over, sends the clients to the other members, and closes everything. */
  stop(): Promise<void> {
    this.stopping ??= keepProcessAlive(this.close());
    return this.stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  private async close(): Promise<void> {
    this.giveUp.abort(new Error("the server was stopped"));
    // The caller of `start` gets the error of a member that cannot be opened.
    const server = await this.opening?.catch(() => undefined);
    await server?.stop();
  }

  private refuseAfterStop(): void {
    if (this.stopping !== undefined) throw new Error("the server was stopped");
  }

  private async end(report: () => void): Promise<void> {
    await this.stop().catch(() => {});
    report();
  }

  private noticeLeader(leader: bigint | undefined): void {
    if (leader === this.leader) return;
    this.leader = leader;
    this.emit("leader", leader);
  }

  private noticeChanges(): void {
    const { member } = this.server ?? {};
    if (member === undefined) return;
    this.noticeLeader(member.cluster.leader || undefined);
    const alarms = member.upkeep.alarms();
    const text = alarms.map(({ memberId, alarm }) => `${memberId} ${alarm}`).join();
    if (text === this.alarms) return;
    this.alarms = text;
    this.emit("alarm", alarms);
  }
}

function restarts(end: Awaited<EmbeddedServer["ended"]>) {
  return end.kind === "forced" || end.kind === "unusable" || end.kind === "repaired";
}

/** Starts a member and resolves when it serves. */
export function startServer(options: ServerOptions): Promise<QuorateServer> {
  return new QuorateServer(options).start();
}
