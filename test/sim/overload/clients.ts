/** The clients of an overloaded cluster. They record what they see, and judge nothing. */
import { encodeLeaseGrant } from "../../../src/core/apply/lease-requests.js";
import type { Dice } from "../../support/dice.js";
import { encodePut } from "../clients/requests.js";
import type { MemberProcess } from "../machine/member-process.js";
import type { Scheduler } from "../scheduler.js";
import { Connection, type Failure } from "./connection.js";

export interface Write {
  /** No other write has it. */
  readonly key: string;
  readonly startedUs: number;
  readonly endedUs: number;
  readonly outcome: "confirmed" | Failure;
}

export interface WriterOptions {
  readonly name: string;
  readonly connections: readonly Connection[];
  readonly valueBytes: number;
  readonly timeoutMs: number | undefined;
}

/** Puts on its connections in turn. */
export class Writer {
  /** Those that have ended. */
  readonly writes: Write[] = [];
  private started = 0;

  constructor(
    private readonly options: WriterOptions,
    private readonly scheduler: Scheduler,
  ) {}

  /** Each caller waits for its answer. */
  closedLoop(callers: number, lastsUs: number): void {
    const untilUs = this.scheduler.nowUs + lastsUs;
    const loop = async (): Promise<void> => {
      while (this.scheduler.nowUs < untilUs) await this.put();
    };
    for (let at = 0; at < callers; at++) void loop();
  }

  /** Calls arrive as a Poisson process. */
  openLoop(perSecond: number, lastsUs: number, dice: Dice): void {
    const gapUs = dice.exponential(1e6 / perSecond);
    if (gapUs > lastsUs) return;
    this.scheduler.after(gapUs, undefined, () => {
      void this.put();
      this.openLoop(perSecond, lastsUs - gapUs, dice);
    });
  }

  /** Writes a second that ended so in this time. */
  rate(wanted: Write["outcome"], fromUs: number, toUs: number): number {
    const counted = this.writes.filter(
      ({ outcome, endedUs }) => outcome === wanted && endedUs >= fromUs && endedUs < toUs,
    );
    return Math.round((1e6 * counted.length) / (toUs - fromUs));
  }

  get failed(): number {
    return this.writes.filter(({ outcome }) => outcome !== "confirmed").length;
  }

  private async put(): Promise<void> {
    const { name, connections, valueBytes, timeoutMs } = this.options;
    const key = `${name}/${this.started}`;
    const connection = connections[this.started++ % connections.length]!;
    const body = encodePut(key, new Uint8Array(valueBytes), { prevKv: false, lease: 0n });
    const startedUs = this.scheduler.nowUs;
    const answer = await connection.call(body.length, timeoutMs, ({ services }, call) =>
      services.put(body, call),
    );
    const outcome = typeof answer === "string" ? answer : "confirmed";
    this.writes.push({ key, startedUs, endedUs: this.scheduler.nowUs, outcome });
  }
}

/** `count` connections from one host, spread over `members`. */
export function connectAll(
  host: string,
  count: number,
  members: readonly MemberProcess[],
  scheduler: Scheduler,
): readonly Connection[] {
  return Array.from(
    { length: count },
    (_, at) => new Connection(`${host}:${1_024 + at}`, members[at % members.length]!, scheduler),
  );
}

const ttlSeconds = 5;
const lookUs = 500_000;

/** Renews a lease as etcd's client for Go does. Resolves when it has expired, or no renewal was confirmed within its TTL. */
export async function holdLease(id: bigint, connection: Connection, scheduler: Scheduler): Promise<void> {
  const ttlUs = 1e6 * ttlSeconds;
  await connection.call(0, undefined, ({ services }) => services.grant(encodeLeaseGrant({ id, ttlSeconds })));
  let renewedUs = scheduler.nowUs;
  const renew = async (): Promise<void> => {
    const kept = await connection.call(0, undefined, ({ leases, services }) =>
      leases.renew(id, services.callerOf("root")),
    );
    if (kept === "gone") renewedUs = -Infinity;
    else if (typeof kept === "number") renewedUs = scheduler.nowUs;
  };
  while (scheduler.nowUs - renewedUs < ttlUs) {
    if (scheduler.nowUs - renewedUs >= ttlUs / 3) void renew();
    await new Promise<void>((resolve) => scheduler.after(lookUs, undefined, resolve));
  }
}
