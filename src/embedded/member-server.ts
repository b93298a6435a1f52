/** A member inside a program, for production: durable, with events, and with the program's own log. */
import { EventEmitter } from "node:events";
import { type Logger, silentLogger } from "../base/logger.js";
import { type ConnectOptions, connect, type QuorateClient } from "../client/index.js";
import { embedMember, type RunningServer } from "../server/embed.js";
import { flagTexts, withAdvertisedUrls } from "./flag-texts.js";
import { held, quietClock } from "./quiet-clock.js";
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
  /** The member serves clients. */
  ready: [];
  /** Another member leads, or none (undefined). */
  leader: [memberId: bigint | undefined];
  /** All alarms that are raised now, after a change. */
  alarm: [alarms: readonly Alarm[]];
  /** The member was removed from its cluster. It has stopped, and its data is of no more use. */
  removed: [];
  /** The member cannot continue, for example because its disk failed. It has stopped. Without a listener this ends the program. */
  error: [error: Error];
}

/**
 * One member of a cluster, or a cluster of one. Several can run in one process, with ports of their own. All keys are in the
 * memory of the process; when its heap is nearly full, requests that add data are refused. The program must not block the event
 * loop for longer than half of `electionTimeout`.
 */
export class QuorateServer extends EventEmitter<ServerEvents> implements AsyncDisposable {
  private server: RunningServer | undefined;
  private opening: Promise<RunningServer> | undefined;
  private stopping: Promise<void> | undefined;
  private leader: bigint | undefined;
  private alarms = "";

  constructor(private readonly options: ServerOptions) {
    super();
    if (!options.dataDir) throw new TypeError("dataDir is missing: a server needs a directory for its data");
  }

  /**
   * Starts the member, and resolves when it serves: in a new cluster, that needs a majority of the members. Rejects if `stop`
   * is called before.
   */
  start(): Promise<this> {
    return held(this.open());
  }

  private async open(): Promise<this> {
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
      guardsHeap: true,
    });
    // After a failure, for example a port in use, the program may try again.
    this.opening.catch(() => {
      this.opening = undefined;
    });
    const server = await this.opening;
    this.server = server;
    void server.failed.then((error) => this.end(() => this.emit("error", error)));
    void server.removed.then(() => this.end(() => this.emit("removed")));
    await server.ready;
    this.refuseAfterStop();
    this.noticeChanges();
    this.emit("ready");
    return this;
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
    return connect({ ...options, endpoints: [...this.endpoints] });
  }

  /** Hands leadership over, sends the clients to the other members, and closes everything. */
  stop(): Promise<void> {
    this.stopping ??= held(this.close());
    return this.stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  private async close(): Promise<void> {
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

  private noticeChanges(): void {
    const { member } = this.server ?? {};
    if (member === undefined) return;
    const leader = member.cluster.leader || undefined;
    if (leader !== this.leader) {
      this.leader = leader;
      this.emit("leader", leader);
    }
    const alarms = member.upkeep.alarms();
    const text = alarms.map(({ memberId, alarm }) => `${memberId} ${alarm}`).join();
    if (text === this.alarms) return;
    this.alarms = text;
    this.emit("alarm", alarms);
  }
}

/** Starts a member and resolves when it serves. */
export function startServer(options: ServerOptions): Promise<QuorateServer> {
  return new QuorateServer(options).start();
}
