/** Follows one page, with no rights but those that the page tells its reader to get. */
import { cpSync, mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFailed, onTestFinished } from "vitest";
import { type Step, stepsOf } from "../../support/manual/page-steps.js";
import { freePorts } from "../../support/network/ports.js";
import { patienceMs } from "../../support/patience.js";
import { poll } from "../../support/polling.js";
import type { TestProcess } from "../../support/processes/child-process.js";
import type { SharedCluster } from "./shared-cluster.js";
import { outputOf, Shell } from "./shell.js";

/** What a reader knows from the text around some code. Code without a note is typed as it stands, and must succeed. */
export interface Note {
  /** A part of the code. The note applies to each step that has it, also to inline code, which is otherwise not typed. */
  readonly at: string | RegExp;
  /** Why the code is not for a cluster of `setup`. */
  readonly skip?: string;
  /** Commands that make what the page assumes. */
  readonly before?: string;
  /** Fills in a placeholder. */
  readonly replace?: readonly [from: string | RegExp, to: string];
  /** Stands in for a command that needs other hosts or programs. Returns its output, if it has one. */
  readonly instead?: (reader: Reader) => Promise<string | undefined>;
  /** The code does not end by itself. */
  readonly keepsRunning?: true;
  /** Commands that are repeated, until they or the code have printed what `prints` matches. */
  readonly check?: string;
  readonly prints?: RegExp;
}

export interface Reading {
  readonly notes?: readonly Note[];
  /** Commands print exactly what the page shows. On other pages that is an illustration. */
  readonly isExact?: true;
  /** Defines, for each program, the names that the page uses without declaring them. */
  readonly prelude?: string;
}

const isAt = ({ code }: Step, { at }: Note): boolean =>
  typeof at === "string" ? code.includes(at) : at.test(code);

/** The admin's shell is named within a sentence. */
const opensAdminShell = "cd cluster && source admin.env";

const givesRights = ({ block }: Step): boolean => /^quorate setup app /m.test(block);

/** A block that makes an application comes first, wherever the page has it. */
export function typedSteps(text: string, { notes = [] }: Reading = {}): readonly Step[] {
  const steps = stepsOf(text).filter(
    (step) =>
      step.kind !== "inline" || step.code === opensAdminShell || notes.some((note) => isAt(step, note)),
  );
  return [...steps.filter(givesRights), ...steps.filter((step) => !givesRights(step))];
}

/** The ports at which the pages start something. */
const pagePorts = [5353, 8080, 8081, 23790];

export class Reader {
  /** What the last command that keeps running should have printed. */
  #followed: { readonly job: TestProcess; readonly lines: string[] } | undefined;
  #programs = 0;

  private constructor(
    readonly cluster: SharedCluster,
    readonly shell: Shell,
    readonly ports: ReadonlyMap<number, number>,
    private readonly text: string,
    private readonly reading: Reading,
  ) {}

  /** The reader is beside a copy of the admin's directory, `cluster`. */
  static async open(cluster: SharedCluster, home: string, text: string, reading: Reading): Promise<Reader> {
    const directory = mkdtempSync(join(home, "page-"));
    cpSync(cluster.setup.directory, join(directory, "cluster"), { recursive: true });
    const shell = new Shell(home, directory, cluster.setup.endpoints);
    onTestFinished(() => shell[Symbol.asyncDispose]());
    onTestFailed(() => console.error(shell.transcript));
    const free = await freePorts(pagePorts.length);
    return new Reader(cluster, shell, new Map(pagePorts.map((port, at) => [port, free[at]!])), text, reading);
  }

  async followPage(): Promise<void> {
    const { notes = [] } = this.reading;
    const steps = typedSteps(this.text, this.reading);
    const outdated = notes.filter((note) => !steps.some((step) => isAt(step, note)));
    expect(outdated, "notes on code that the page lacks").toEqual([]);
    for (const step of steps) {
      const note: Omit<Note, "at"> = Object.assign({}, ...notes.filter((one) => isAt(step, one)));
      if (note.skip === undefined) await this.#follow(step, note);
    }
    for (const job of this.shell.jobs) expectWorking(job);
    await this.shell[Symbol.asyncDispose]();
  }

  async #follow(step: Step, note: Omit<Note, "at">): Promise<void> {
    if (note.before !== undefined) await this.shell.run(this.#localized(note.before));
    if (step.code === "") return this.#expectMore(step.shown);
    if (step.code === "quorate setup apply\n")
      return this.cluster.apply(join(this.shell.directory, "cluster"));
    if (note.instead !== undefined) {
      const output = (await note.instead(this)) ?? "";
      return expect(output).toBe(this.#localized(step.shown.join("\n")));
    }
    const command = this.#commandFor(step, note);
    const typed = note.keepsRunning ? this.shell.start(command) : await this.shell.run(command);
    expect(outputOf(typed), command).not.toMatch(refusal);
    if (note.prints !== undefined) await this.#expectPrinted(typed, note.prints, note);
    if (!this.reading.isExact || givesRights(step)) return;
    if (!note.keepsRunning) return expect(typed.stdout.lines, command).toEqual(step.shown);
    this.#followed = { job: typed, lines: [] };
    await this.#expectMore(step.shown);
  }

  #commandFor({ kind, code }: Step, { replace }: Omit<Note, "at">): string {
    if (replace !== undefined) expect(code).toMatch(replace[0]);
    const own = replace === undefined ? code : code.replace(...replace);
    if (kind !== "program") return this.#localized(own);
    // The page says with which call an application connects.
    const named = stepsOf(this.text).find((step) => /^connectFromEnv\(\)/.test(step.code))?.code;
    const file = join(this.shell.directory, `example${++this.#programs}.mts`);
    const connected = named === undefined ? own : own.replace(/connect\(\{ endpoints: .*?\}\)/, named);
    writeFileSync(file, this.#localized(connected));
    const prelude = join(this.shell.directory, "prelude.mjs");
    writeFileSync(prelude, `${commonPrelude}\nglobalThis.client = ${named};\n${this.reading.prelude ?? ""}`);
    return `node --import ${prelude} ${file}`;
  }

  /** Replaces the addresses of the examples. Fails for code that would start or call anything else. */
  #localized(code: string): string {
    const { setup, backups, auditLogs } = this.cluster;
    const local = code
      .replaceAll(/\b10\.0\.0\.([123]):2379\b/g, (_, position) => setup.hosts[position - 1]!)
      .replaceAll(new RegExp(`\\b(?:${pagePorts.join("|")})\\b`, "g"), (port) => `${this.ports.get(+port)}`)
      .replaceAll("s3://backups/quorate", backups)
      .replaceAll("--audit-log audit.log", `--audit-log ${auditLogs.join()}`)
      .replaceAll(/\bbin\/quorate\b/g, "quorate");
    expect(local, "code for another cluster").not.toMatch(/:23(?:79|80|81)\b|quorate (?:dev|server --)|s3:/);
    return local;
  }

  async #expectPrinted(typed: TestProcess, pattern: RegExp, note: Omit<Note, "at">): Promise<void> {
    if (!note.keepsRunning && note.check === undefined) return expect(outputOf(typed)).toMatch(pattern);
    let checked = "";
    const hasPrinted = async (): Promise<boolean> => {
      if (note.check !== undefined) checked = outputOf(await this.shell.run(this.#localized(note.check)));
      for (const job of this.shell.jobs) expectWorking(job);
      return pattern.test(checked) || pattern.test(outputOf(typed));
    };
    await poll(hasPrinted, patience, () => `no ${pattern} in:\n${outputOf(typed)}\n${checked}`);
  }

  async #expectMore(shown: readonly string[]): Promise<void> {
    const { job, lines } = this.#followed!;
    lines.push(...shown);
    const hasEnough = () => !job.running || job.stdout.lines.length >= lines.length;
    await poll(hasEnough, patience, () => outputOf(job));
    expect(job.stdout.lines, outputOf(job)).toEqual(lines);
  }
}

const patience = { timeoutMs: patienceMs, pauseMs: 300 };

/** Programs that run for ever report a missing right, and try again. */
const refusal = /permission denied/i;

function expectWorking(job: TestProcess): void {
  expect(outputOf(job)).not.toMatch(refusal);
  expect(job.running, outputOf(job)).toBe(true);
}

/** A short example does not repeat the imports of an earlier one. */
const commonPrelude = `import * as exported from "quorate/client";\nObject.assign(globalThis, exported);`;
