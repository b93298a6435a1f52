/** Runs checks one after the other, and records their results for the commit. An interrupted run so continues where it stopped. */
import { execFileSync, spawnSync } from "node:child_process";
import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";

export interface Check {
  readonly name: string;
  /** For a shell in the root of the checkout. */
  readonly command: string;
  /** What holds if it passes. */
  readonly shows: string;
}

interface Result {
  readonly name: string;
  readonly hasPassed: boolean;
  readonly seconds: number;
}

/** The checks cannot run as asked. The message says why. */
export class Refusal extends Error {}

export class Checklist {
  private readonly commit: string;
  /** One result in each line. It is in git's directory, which neither `npm ci` nor `git clean` empties. */
  private readonly record: string;

  constructor(
    private readonly root: string,
    private readonly checks: readonly Check[],
  ) {
    this.commit = this.git("rev-parse", "HEAD");
    this.record = resolve(root, this.git("rev-parse", "--git-common-dir"), "release-checks", this.commit);
  }

  /** Runs the named checks, or without names all that have not passed. A failure stops no other check. Returns whether all of these pass. */
  run(names: readonly string[], log: (line: string) => void): boolean {
    const chosen = names.length > 0 ? names.map((name) => this.find(name)) : this.open();
    this.requireCommit("commit or remove them first");
    for (const { name, command } of chosen) {
      log(`== ${name}: ${command}`);
      const startedMs = performance.now();
      const { status } = spawnSync("sh", ["-c", command], {
        cwd: this.root,
        stdio: ["ignore", "inherit", "inherit"],
      });
      this.requireCommit(`the result of ${name} is not recorded`);
      const result: Result = {
        name,
        hasPassed: status === 0,
        seconds: (performance.now() - startedMs) / 1000,
      };
      mkdirSync(dirname(this.record), { recursive: true });
      appendFileSync(this.record, `${JSON.stringify(result)}\n`);
    }
    return !this.open().some((check) => chosen.includes(check));
  }

  /** A row for each check with its last result. Earlier failures stay visible, because a check that passes only sometimes has found a bug. */
  table(): readonly string[] {
    const rows = this.checks.map((check) => {
      const results = this.resultsOf(check);
      const last = results.pop();
      if (last === undefined) return [check.name, "not run", "", check.shows];
      const failures = results.filter(({ hasPassed }) => !hasPassed).length;
      const earlier = failures === 0 ? "" : `, ${failures} failed before`;
      return [
        check.name,
        `${last.hasPassed ? "passed" : "FAILED"}${earlier}`,
        minutes(last.seconds),
        check.shows,
      ];
    });
    const width = (column: number): number => Math.max(...rows.map((row) => row[column]!.length));
    const seconds = this.checks.reduce((sum, check) => sum + (this.resultsOf(check).at(-1)?.seconds ?? 0), 0);
    const passed = this.checks.length - this.open().length;
    return [
      ...rows.map(([name, state, time, shows]) =>
        [name!.padEnd(width(0)), state!.padEnd(width(1)), time!.padStart(width(2)), shows].join("  "),
      ),
      `${passed} of ${this.checks.length} checks have passed for commit ${this.commit.slice(0, 12)}; ${minutes(seconds)} in all`,
    ];
  }

  private find(name: string): Check {
    const check = this.checks.find((each) => each.name === name);
    if (check === undefined) throw new Refusal(`there is no check "${name}"`);
    return check;
  }

  private open(): readonly Check[] {
    return this.checks.filter((check) => this.resultsOf(check).at(-1)?.hasPassed !== true);
  }

  private resultsOf({ name }: Check): Result[] {
    const lines = existsSync(this.record)
      ? readFileSync(this.record, "utf8").split("\n").filter(Boolean)
      : [];
    return lines.map((line): Result => JSON.parse(line)).filter((result) => result.name === name);
  }

  /** A result says something about the commit only if the files are those of the commit. */
  private requireCommit(consequence: string): void {
    if (this.git("rev-parse", "HEAD") !== this.commit)
      throw new Refusal(`another commit is checked out now: ${consequence}`);
    const changes = this.git("status", "--porcelain", "--untracked-files=normal");
    if (changes !== "") throw new Refusal(`the checkout has changes: ${consequence}\n${changes}`);
  }

  private git(...args: readonly string[]): string {
    return execFileSync("git", args, { cwd: this.root, encoding: "utf8" }).trimEnd();
  }
}

function minutes(seconds: number): string {
  return `${(seconds / 60).toFixed(1)} min`;
}
