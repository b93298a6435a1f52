/** Records the answers of all watches of a round for the checker: one record for each create request. */
import type { RecordedAnswer, RecordedWatch } from "./watch-checker.js";

/** What a watch requests each time that it is created. */
export interface WatchPlan {
  readonly key: string;
  readonly rangeEnd: string;
  readonly prevKv: boolean;
  readonly noPut: boolean;
  readonly noDelete: boolean;
  /** See `RecordedWatch`. */
  readonly resumesAfterEvent?: boolean;
  /** For the first create request; 0: the present. */
  readonly startRevision: number;
}

export class WatchRecorder {
  readonly watches: RecordedWatch[] = [];

  /** `compactedBefore` returns the highest revision of any compaction request so far. `onAnswer` is called with each answer. */
  constructor(
    private readonly compactedBefore: () => number,
    private readonly onAnswer: (watch: RecordedWatch, answer: RecordedAnswer) => void = () => {},
  ) {}

  begin(name: string, plan: WatchPlan, startRevision: number): WatchRecord {
    const record = new WatchRecord(name, plan, startRevision);
    this.watches.push(record);
    return record;
  }

  note(record: WatchRecord, answer: RecordedAnswer): void {
    const noted = { ...answer, compactedBefore: this.compactedBefore(), atMs: performance.now() };
    record.answers.push(noted);
    this.onAnswer(record, noted);
  }
}

export class WatchRecord implements RecordedWatch {
  readonly answers: RecordedAnswer[] = [];
  completeTo: number | undefined;
  readonly key: string;
  readonly rangeEnd: string;
  readonly prevKv: boolean;
  readonly noPut: boolean;
  readonly noDelete: boolean;
  readonly resumesAfterEvent: boolean | undefined;

  constructor(
    readonly name: string,
    plan: WatchPlan,
    readonly startRevision: number,
  ) {
    this.key = plan.key;
    this.rangeEnd = plan.rangeEnd;
    this.prevKv = plan.prevKv;
    this.noPut = plan.noPut;
    this.noDelete = plan.noDelete;
    this.resumesAfterEvent = plan.resumesAfterEvent;
  }
}
