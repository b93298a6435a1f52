/** Counts steps and tests over both levels. Saved, it tells the second level what the first has left out. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";

const root = resolve(import.meta.dirname, "../..");

/** Where `npm test` saves its tally, below the project's root. It never reads it. */
export const tallyFile = "node_modules/.cache/first-level.json";

export class Tally {
  passed = 0;
  /** Named again at the end, because the tail of a long log may be all that is kept. */
  failures = [];
  /** For each test file that was started, the names of its tests: `{ ran, skipped }`. */
  files = {};

  static load(path) {
    return Object.assign(new Tally(), JSON.parse(readFileSync(path, "utf8")));
  }

  save(path) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, JSON.stringify(this));
  }

  /** `step` returns whether it has passed, and so does this. */
  async runStep(name, step) {
    const started = performance.now();
    const hasPassed = await step();
    if (hasPassed) this.passed++;
    else this.failures.push(name);
    const seconds = ((performance.now() - started) / 1000).toFixed(1);
    console.log(`${hasPassed ? "ok  " : "FAIL"} ${name} (${seconds} s)`);
    return hasPassed;
  }

  /** Takes a file of vitest's JSON report. A test that passes at both levels counts once, and so does a failure outside the tests. */
  addFile({ name, status, message, assertionResults }) {
    const path = relative(root, name);
    const counted = new Set(this.files[path]?.ran);
    const names = (...states) =>
      assertionResults.filter((test) => states.includes(test.status)).map((test) => test.fullName);
    this.passed += names("passed").filter((test) => !counted.has(test)).length;
    this.files[path] = { ran: names("passed", "failed"), skipped: names("skipped", "pending", "todo") };
    const failed = assertionResults.filter((test) => test.status === "failed");
    for (const { fullName, failureMessages } of failed)
      this.failures.push(`${path} > ${fullName}: ${firstLine(failureMessages[0])}`);
    if (status === "failed" && failed.length === 0) this.failures.push(`${path}: ${firstLine(message)}`);
  }

  skipped(paths = Object.keys(this.files)) {
    return paths.flatMap((path) => this.files[path].skipped.map((test) => `${path} > ${test}`));
  }

  /** Those of `paths` that have not run, or only in part. The unit is the file, because a skipped test may stand for many. */
  leftOut(paths) {
    return paths.filter((path) => !(this.files[path]?.ran.length > 0) || this.files[path].skipped.length > 0);
  }
}

function firstLine(text = "") {
  return text.split("\n", 1)[0];
}
