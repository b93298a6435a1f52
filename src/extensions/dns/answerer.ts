/** Answers DNS messages from records in memory. This is all of the DNS server but its sockets. */
import type { LeaseId } from "../../base/brand.js";
import type { Clock } from "../../core/ports/clock.js";
import { LeaseTimes } from "./lease-times.js";
import { dnsLimits } from "./limits.js";
import type { LookupOptions } from "./lookup.js";
import { emptyReply, encodeReply, type Query, type Reply, ResponseCode, readQuery } from "./message.js";
import { type Problem, ProblemReports } from "./problem-reports.js";
import type { StoredRecord } from "./record-table.js";
import { type FeedMessage, Records } from "./records.js";
import { answerQuestion } from "./zone-answers.js";

interface DnsAnswererDeps {
  readonly clock: Clock;
  readonly report: (problem: Problem) => void;
  /** Asks how long leases last. The answers come to `learnLease`. */
  readonly askLeases: (leases: readonly LeaseId[]) => void;
}

/** The TTL of a record that has none of its own. It is CoreDNS's default. */
const ttlSecondsDefault = 300;

export class DnsAnswerer {
  readonly records: Records;
  private readonly leases: LeaseTimes;
  private readonly problems: ProblemReports;
  /** The cache of UDP answers. A TCP client asks less often, and its answers may be long. */
  private readonly cache: AnswerCache;
  private isServing = true;

  constructor(
    private readonly options: LookupOptions,
    private readonly deps: DnsAnswererDeps,
  ) {
    const { clock } = deps;
    this.cache = new AnswerCache(clock);
    this.problems = new ProblemReports(clock, deps.report);
    this.records = new Records(options, (key, text) => this.problems.add({ key, text }));
    this.leases = new LeaseTimes({ clock, ask: deps.askLeases });
  }

  apply(message: FeedMessage): void {
    this.cache.clear();
    this.records.apply(message);
  }

  /** A member that serves nobody answers SERVFAIL, so that resolvers ask another server. */
  learnServing(isServing: boolean): void {
    this.cache.clear();
    this.isServing = isServing;
  }

  learnLease(lease: LeaseId, leftSeconds: number): void {
    this.leases.learn(lease, leftSeconds);
  }

  /** See `Answerer` in sockets.ts. */
  answer(message: Buffer, options: { readonly overTcp: boolean }): Buffer | undefined {
    const make = (): Buffer | undefined => this.makeAnswer(message, options);
    return options.overTcp ? make() : this.cache.get(message, make);
  }

  private makeAnswer(message: Buffer, options: { readonly overTcp: boolean }): Buffer | undefined {
    const query = readQuery(message);
    if (query === undefined || Buffer.isBuffer(query)) return query;
    try {
      return encodeReply(query, this.reply(query), options);
    } catch (error) {
      // A bug in the answer to one query must not stop the answers to all others.
      const text = `failed to answer ${query.question.type} ${query.question.name}: ${error}`;
      this.problems.add({ text, key: undefined });
      return encodeReply(query, emptyReply(ResponseCode.ServerFailure), options);
    }
  }

  private reply({ question }: Query): Reply {
    const { table } = this.records;
    if (table === undefined || !this.isServing) return emptyReply(ResponseCode.ServerFailure);
    return answerQuestion(question, this.options, {
      table,
      ttlSeconds: this.ttlSeconds,
      nowSeconds: () => Math.floor(this.deps.clock.nowMs() / 1_000),
    });
  }

  /** The shorter of the record's own time and that of its lease. */
  private readonly ttlSeconds = ({ lease, record }: StoredRecord): number => {
    const { ttlSeconds } = record;
    if (lease === 0n) return ttlSeconds || ttlSecondsDefault;
    const leaseSeconds = this.leases.seconds(lease);
    return ttlSeconds === 0 ? leaseSeconds : Math.min(ttlSeconds, leaseSeconds);
  };
}

/** An answer has times to live, in seconds, and a serial number. */
const keptMs = 1_000;
/** Each message begins with an id. The answer has the same, and nothing else depends on it. */
const idBytes = 2;

/**
 * Keeps answers for a second, or until a record changes. Many clients ask the same: a kept answer costs a tenth of the time of
 * a new one.
 */
class AnswerCache {
  /** The answers, by the bytes of the query after its id. */
  private readonly answers = new Map<string, Buffer>();
  private sinceMs = 0;

  constructor(private readonly clock: Pick<Clock, "monotonicMs">) {}

  /** Returns a copy of the answer to the same message with another id, or makes one. */
  get(message: Buffer, make: () => Buffer | undefined): Buffer | undefined {
    if (message.length > dnsLimits.questionKeptBytesMax) return make();
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.sinceMs >= keptMs || this.answers.size >= dnsLimits.answersKeptMax) {
      this.clear();
      this.sinceMs = nowMs;
    }
    const key = message.toString("latin1", idBytes);
    const kept = this.answers.get(key);
    if (kept === undefined) {
      const answer = make();
      if (answer !== undefined) this.answers.set(key, answer);
      return answer;
    }
    const copy = Buffer.from(kept);
    message.copy(copy, 0, 0, idBytes);
    return copy;
  }

  clear(): void {
    this.answers.clear();
  }
}
