/** A progress bar on standard error, if that is a terminal. */

import { bytesText } from "../base/text/quantities.js";
import type { CliHost } from "./host.js";

const intervalMs = 100;
const barColumns = 30;

export class Progress {
  private readonly startedMs = performance.now();
  private shownMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly host: CliHost,
    /** Formats a count; as bytes by default. */
    private readonly textOf: (count: number) => string = bytesText,
    /** The name of the step, if the command has several. */
    private readonly step = "",
  ) {}

  /** Shows the bar, or at most every 100 ms a new state of it. Without a total, it shows only the numbers. */
  show(done: number, total: number | undefined): void {
    const nowMs = performance.now();
    if (!this.host.errorIsTerminal || nowMs - this.shownMs < intervalMs) return;
    this.shownMs = nowMs;
    const perSecond = (done * 1_000) / Math.max(nowMs - this.startedMs, 1);
    const speed = `${this.textOf(Math.round(perSecond))}/s`;
    const state = total === undefined ? this.textOf(done) : this.barOf(done, total);
    this.host.showStatus(`${this.step === "" ? "" : `${this.step} `}${state}  ${speed}`);
  }

  private barOf(done: number, total: number): string {
    const part = total === 0 ? 1 : done / total;
    const filled = "=".repeat(Math.floor(part * barColumns)).padEnd(barColumns);
    return `[${filled}] ${Math.floor(part * 100)}%  ${this.textOf(done)} of ${this.textOf(total)}`;
  }

  /** Removes the bar. */
  end(): void {
    if (this.shownMs > 0) this.host.showStatus("");
  }

  [Symbol.dispose](): void {
    this.end();
  }
}
