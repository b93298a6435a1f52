/**
 * Compares the events of watches with everything that was written. A watch is recorded as its request and its
 * answers, in the order of their arrival. The writes are recorded as all events by revision, those of a transaction
 * in its own order.
 *
 * A breach is reported under the name of the broken promise:
 *   ordered       events arrive in the order of revisions, and inside a revision in the order of writes
 *   unique        no event arrives twice
 *   reliable      no event is missing between two others, or up to a revision that the watch has confirmed
 *   atomic        all events of a revision arrive in one answer, or in the fragments of one answer
 *   resumable     the first event is the first one at or after the start revision
 *   bookmarkable  when a header or progress notification has revision N, all events up to N have arrived
 *   previous      prev_kv is the pair before the write, and is present if it was requested
 *   created       an event reports a new key if, and only if, the key did not exist before
 *   filtered      no event arrives for other keys or for filtered kinds
 *   true          an event contains what was written
 */

export interface RecordedPair {
  /** `key` and `value` are decoded as Latin-1. */
  readonly key: string;
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
}

export interface RecordedEvent {
  readonly kind: "put" | "delete";
  /** A delete has only `key` and `modRevision`; the rest is empty or 0. */
  readonly pair: RecordedPair;
  readonly previous: RecordedPair | undefined;
}

export interface RecordedAnswer {
  /** The revision in the header. */
  readonly revision: number;
  readonly created: boolean;
  readonly canceled: boolean;
  readonly compactRevision: number;
  /** True if more fragments of the same answer follow. */
  readonly fragment: boolean;
  readonly events: readonly RecordedEvent[];
  /**
   * No compaction had gone beyond this revision when the answer arrived. Absent: `compactedRevision` of the
   * history.
   */
  readonly compactedBefore?: number | undefined;
  /** When it arrived, by performance.now. */
  readonly atMs?: number | undefined;
}

export interface RecordedWatch {
  /** Identifies the watch in reports. */
  readonly name: string;
  readonly key: string;
  /** As in the API: "" means one key, "\0" every key from `key` on. */
  readonly rangeEnd: string;
  /** 0: starts after the revision of the created answer. */
  readonly startRevision: number;
  readonly prevKv: boolean;
  readonly noPut: boolean;
  readonly noDelete: boolean;
  /**
   * The client resumes unseen, and after its last event instead of that event's header, as Go's does. A member that lags can then send a
   * header between the two.
   */
  readonly resumesAfterEvent?: boolean | undefined;
  readonly answers: readonly RecordedAnswer[];
  /** All events up to this revision must have arrived. Undefined: the recording ended early. */
  readonly completeTo: number | undefined;
}

/** All writes, in order. */
export interface WriteHistory {
  readonly events: readonly RecordedEvent[];
  /** No compaction went beyond this revision while the watches ran. Up to here, prev_kv may be absent. */
  readonly compactedRevision: number;
}

export interface Breach {
  readonly promise:
    | "ordered"
    | "unique"
    | "reliable"
    | "atomic"
    | "resumable"
    | "bookmarkable"
    | "previous"
    | "created"
    | "filtered"
    | "true";
  readonly watch: string;
  readonly text: string;
  /** The answer that shows it. Undefined: events are missing at the end. */
  readonly answer: RecordedAnswer | undefined;
}

/** Returns every breach of every watch, in the order of the answers. */
export function checkWatches(watches: readonly RecordedWatch[], history: WriteHistory): readonly Breach[] {
  const written = new Written(history);
  return watches.flatMap((watch) => new WatchCheck(watch, written).run());
}

/** The writes, indexed by revision and by key. */
class Written {
  readonly events: readonly RecordedEvent[];
  readonly compactedRevision: number;
  private readonly byWrite = new Map<string, RecordedEvent>();
  private readonly byKey = new Map<string, RecordedEvent[]>();

  constructor(history: WriteHistory) {
    this.events = history.events;
    this.compactedRevision = history.compactedRevision;
    for (const event of history.events) {
      const { key } = event.pair;
      this.byWrite.set(nameOf(event), event);
      const ofKey = this.byKey.get(key);
      if (ofKey === undefined) this.byKey.set(key, [event]);
      else ofKey.push(event);
    }
  }

  find(event: RecordedEvent): RecordedEvent | undefined {
    return this.byWrite.get(nameOf(event));
  }

  /** The pair of a key before `revision`. */
  before(key: string, revision: number): RecordedPair | undefined {
    const events = this.byKey.get(key) ?? [];
    let low = 0;
    let high = events.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (events[middle]!.pair.modRevision < revision) low = middle + 1;
      else high = middle;
    }
    const last = events[low - 1];
    return last?.kind === "put" ? last.pair : undefined;
  }
}

class WatchCheck {
  private readonly breaches: Breach[] = [];
  /** All events that match the watch, from any revision, and the position of each. */
  private readonly wanted: readonly RecordedEvent[];
  private readonly places: ReadonlyMap<string, number>;
  private readonly seen = new Set<string>();
  /** How many of `wanted` have arrived or were reported as missing. */
  private position = 0;
  /** The last header confirmed that all events up to this revision have arrived. */
  private bookmark = 0;
  /** No later header may be below this. */
  private headerMin = 0;
  private lastRevision = 0;
  private over = false;
  private present: RecordedAnswer | undefined;
  /** `compactedBefore` of the present answer. */
  private compactedBefore = 0;
  private startRevision: number;

  constructor(
    private readonly watch: RecordedWatch,
    private readonly written: Written,
  ) {
    this.startRevision = watch.startRevision;
    this.wanted = written.events.filter((event) => wants(watch, event));
    this.places = new Map(this.wanted.map((event, at) => [nameOf(event), at]));
  }

  run(): readonly Breach[] {
    for (const answer of this.watch.answers) {
      this.present = answer;
      this.answer(answer);
    }
    this.present = undefined;
    if (this.watch.completeTo !== undefined && this.started && !this.over) {
      this.expectAllUpTo(this.watch.completeTo, "reliable", "before the end");
    }
    return this.breaches;
  }

  private get started(): boolean {
    return this.startRevision > 0;
  }

  private answer(answer: RecordedAnswer): void {
    if (answer.created && this.startRevision === 0) this.startRevision = answer.revision + 1;
    if (answer.created) return;
    if (this.position === 0) this.skipOlder();
    this.compactedBefore = answer.compactedBefore ?? this.written.compactedRevision;
    if (answer.canceled) {
      this.cancel(answer.compactRevision);
      return;
    }
    if (this.over) {
      for (const event of answer.events) this.report("filtered", `${nameOf(event)} arrived after the end`);
      return;
    }
    for (const event of answer.events) this.event(event);
    if (answer.fragment) return;
    if (answer.events.length > 0) this.expectWhole(answer.events.at(-1)!.pair.modRevision);
    if (answer.revision < this.headerMin) {
      this.report("bookmarkable", `the header goes back from ${this.headerMin} to ${answer.revision}`);
    }
    const resumedAfter = this.watch.resumesAfterEvent ? answer.events.at(-1)?.pair.modRevision : undefined;
    this.headerMin = Math.max(this.headerMin, resumedAfter ?? answer.revision);
    const promise = answer.events.length > 0 ? "reliable" : "bookmarkable";
    this.expectAllUpTo(answer.revision, promise, `before a header of ${answer.revision}`);
    this.bookmark = Math.max(this.bookmark, answer.revision);
  }

  /** A compaction may cancel a watch only if it removed revisions that the watch still needs. */
  private cancel(compactRevision: number): void {
    this.over = true;
    const next = Math.max(this.bookmark + 1, this.startRevision);
    if (compactRevision > this.compactedBefore || (compactRevision > 0 && compactRevision <= next)) {
      this.report(
        "reliable",
        `needs revision ${next} and was canceled by a compaction at ${compactRevision}`,
      );
    }
  }

  /** Events before the start revision are not expected. */
  private skipOlder(): void {
    while ((this.wanted[this.position]?.pair.modRevision ?? Number.POSITIVE_INFINITY) < this.startRevision) {
      this.position++;
    }
  }

  private event(event: RecordedEvent): void {
    const name = nameOf(event);
    const revision = event.pair.modRevision;
    if (this.seen.has(name)) {
      this.report("unique", `${name} arrived twice`);
      return;
    }
    this.seen.add(name);
    if (revision < this.startRevision)
      this.report("resumable", `${name} is older than the start ${this.startRevision}`);
    if (revision < this.lastRevision)
      this.report("ordered", `${name} arrived after revision ${this.lastRevision}`);
    else if (revision <= this.bookmark) {
      this.report("bookmarkable", `${name} arrived after a header of revision ${this.bookmark}`);
    }
    this.lastRevision = Math.max(this.lastRevision, revision);
    if (!wants(this.watch, event)) this.report("filtered", `${name} was not requested`);
    this.content(event);
    this.advanceTo(event);
  }

  /** Moves past the event. Skipped events are missing. */
  private advanceTo(event: RecordedEvent): void {
    const at = this.places.get(nameOf(event));
    if (at === undefined) return;
    if (at < this.position) {
      this.report("ordered", `${nameOf(event)} arrived after an event that was written later`);
      return;
    }
    for (const missing of this.wanted.slice(this.position, at)) {
      const promise = this.seen.size === 1 ? "resumable" : "reliable";
      this.report(promise, `${nameOf(missing)} is missing before ${nameOf(event)}`);
    }
    this.position = at + 1;
  }

  /** All matching events of a revision must arrive in the same answer. */
  private expectWhole(revision: number): void {
    while (this.wanted[this.position]?.pair.modRevision === revision) {
      this.report(
        "atomic",
        `${nameOf(this.wanted[this.position]!)} did not arrive with the rest of its revision`,
      );
      this.position++;
    }
  }

  private expectAllUpTo(revision: number, promise: Breach["promise"], where: string): void {
    while ((this.wanted[this.position]?.pair.modRevision ?? Number.POSITIVE_INFINITY) <= revision) {
      const missing = this.wanted[this.position++]!;
      if (missing.pair.modRevision >= this.startRevision) {
        this.report(promise, `${nameOf(missing)} is missing ${where}`);
      }
    }
  }

  private content(event: RecordedEvent): void {
    const name = nameOf(event);
    const written = this.written.find(event);
    if (written === undefined || written.kind !== event.kind) {
      this.report("true", `${event.kind} ${name} was never written`);
      return;
    }
    if (!samePair(event.pair, written.pair)) {
      this.report("true", `${name} arrived as ${JSON.stringify(event.pair)}`);
    }
    const { key, modRevision, createRevision, version } = event.pair;
    const before = this.written.before(key, modRevision);
    if (
      event.kind === "put" &&
      (createRevision === modRevision || version === 1) !== (before === undefined)
    ) {
      this.report(
        "created",
        `${name} is ${JSON.stringify(event.pair)}, before it was ${JSON.stringify(before)}`,
      );
    }
    this.previous(event, this.watch.prevKv ? before : undefined);
  }

  private previous(event: RecordedEvent, expected: RecordedPair | undefined): void {
    const { previous } = event;
    const mayBeGone = event.pair.modRevision <= this.compactedBefore;
    if (
      previous === undefined
        ? expected === undefined || mayBeGone
        : expected !== undefined && samePair(previous, expected)
    ) {
      return;
    }
    const texts = [previous, expected].map((pair) => JSON.stringify(pair));
    this.report("previous", `${nameOf(event)} has ${texts[0]} instead of ${texts[1]}`);
  }

  private report(promise: Breach["promise"], text: string): void {
    this.breaches.push({ promise, watch: this.watch.name, text, answer: this.present });
  }
}

function nameOf({ pair }: RecordedEvent): string {
  return `${JSON.stringify(pair.key)}@${pair.modRevision}`;
}

function wants(watch: RecordedWatch, event: RecordedEvent): boolean {
  if (event.kind === "put" ? watch.noPut : watch.noDelete) return false;
  const { key } = event.pair;
  if (watch.rangeEnd === "") return key === watch.key;
  return key >= watch.key && (watch.rangeEnd === "\0" || key < watch.rangeEnd);
}

function samePair(a: RecordedPair, b: RecordedPair): boolean {
  return (
    a.key === b.key &&
    a.value === b.value &&
    a.createRevision === b.createRevision &&
    a.modRevision === b.modRevision &&
    a.version === b.version
  );
}
