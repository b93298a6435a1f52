/** Revisions as the command line has them: "7", "7-9", "7-9,12". */

type Run = readonly [from: bigint, to: bigint];

export class RevisionList {
  /** In ascending order, with a gap between each two. */
  readonly runs: readonly Run[];

  /** At least one run. */
  constructor(runs: readonly Run[]) {
    const merged: Run[] = [];
    for (const [from, to] of runs.toSorted(([a], [b]) => Number(a - b))) {
      const last = merged.at(-1);
      if (last === undefined || from > last[1] + 1n) merged.push([from, to]);
      else if (to > last[1]) merged[merged.length - 1] = [last[0], to];
    }
    this.runs = merged;
  }

  static of(revisions: readonly bigint[]): RevisionList {
    return new RevisionList(revisions.map((revision) => [revision, revision]));
  }

  /** Undefined if the text is no such list. */
  static parse(text: string): RevisionList | undefined {
    const runs: Run[] = [];
    for (const part of text.split(",")) {
      const [, from, to = from] = /^(\d+)(?:-(\d+))?$/.exec(part) ?? [];
      if (from === undefined || BigInt(from) > BigInt(to!)) return undefined;
      runs.push([BigInt(from), BigInt(to!)]);
    }
    return new RevisionList(runs);
  }

  get first(): bigint {
    return this.runs[0]![0];
  }

  get last(): bigint {
    return this.runs.at(-1)![1];
  }

  has(revision: bigint): boolean {
    return this.runs.some(([from, to]) => from <= revision && revision <= to);
  }

  toString(): string {
    return this.runs.map(([from, to]) => (from === to ? from : `${from}-${to}`)).join(",");
  }
}
