/**
 * Holds the lines of the audit log until the disk has them, so that no request waits for it. If the disk is too slow or full,
 * lines are lost. They are counted, and a line in the log has their number.
 */

import { concatBytes, emptyBytes, utf8Bytes } from "../../base/bytes.js";
import { counter } from "../../base/etcd/metric-catalogue.js";
import type { Counter } from "../../base/etcd/metrics.js";
import type { Logger } from "../../base/logger.js";
import type { Clock } from "../../core/ports/clock.js";
import type { MemoryShares } from "../../memory/port.js";
import type { ExtensionContext } from "../../server/extension.js";
import { LogTimestamps } from "../../server/log/log-format.js";
import { Audit, type AuditOptions } from "./audit.js";
import { AuditFile, type AuditFileOptions, type AuditOutput } from "./audit-file.js";
import { auditLimits } from "./limits.js";
import type { GapLine } from "./line.js";

interface AuditWriterDeps {
  readonly shares: Pick<MemoryShares, "extensionBacklogBytesMax">;
  readonly output: AuditOutput;
  readonly clock: Pick<Clock, "after">;
  readonly timestamp: () => string;
  readonly logger: Logger;
  readonly missing: Counter;
}

/** Lines for one write. They wait as bytes: V8 would copy strings that wait twice while it collects garbage. */
interface Batch {
  readonly bytes: Buffer;
  length: number;
  lines: number;
}

/** A character of a string takes at most this many bytes in UTF-8. */
const characterBytesMax = 3;

const caller = "server/audit";

export class AuditWriter {
  private batches: Batch[] = [];
  private waitingBytes = 0;
  /** The lost lines that the log does not mention yet. */
  private gap: GapLine | undefined;
  /** True since the first lost line, until a write succeeds and no more are lost. */
  private failing = false;
  /** Runs while lines wait. */
  private writing: Promise<void> | undefined;
  private endPause = (): void => {};
  private closing = false;

  constructor(private readonly deps: AuditWriterDeps) {}

  /** `line` ends with a newline. */
  write(line: string): void {
    const bytesMax = characterBytesMax * line.length;
    if (this.waitingBytes + bytesMax > this.deps.shares.extensionBacklogBytesMax) {
      this.lose(1, new Error("the disk is too slow"));
      return;
    }
    let batch = this.batches.at(-1);
    if (batch === undefined || batch.length + bytesMax > batch.bytes.length) {
      const bytes = Buffer.allocUnsafeSlow(Math.max(auditLimits.writeBytes, bytesMax));
      batch = { bytes, length: 0, lines: 0 };
      this.batches.push(batch);
    }
    const length = batch.bytes.write(line, batch.length);
    batch.length += length;
    batch.lines++;
    this.waitingBytes += length;
    this.writing ??= this.writeAll();
  }

  /** Writes the lines that wait, and closes the output. */
  async close(): Promise<void> {
    this.closing = true;
    this.endPause();
    await this.writing;
    if (this.gap !== undefined) await this.writeBatch(undefined);
    await this.deps.output.close();
  }

  private async writeAll(): Promise<void> {
    let written = true;
    while (this.batches.length > 0 || (this.gap !== undefined && written)) {
      // One write for many lines takes less CPU time than a write for each.
      if (this.batches.length <= 1 && !this.closing) await this.pause();
      const batch = this.batches.shift();
      written = await this.writeBatch(batch);
      this.waitingBytes -= batch?.length ?? 0;
    }
    this.writing = undefined;
  }

  private pause(): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.deps.clock.after(auditLimits.pauseMs, resolve);
      this.endPause = () => {
        cancel();
        resolve();
      };
    });
  }

  /** Writes a line about lost ones first. Returns false after a failure. */
  private async writeBatch(batch: Batch | undefined): Promise<boolean> {
    const { gap } = this;
    const lines = batch?.bytes.subarray(0, batch.length) ?? emptyBytes;
    try {
      await this.deps.output.append(gap === undefined ? lines : concatBytes([gapBytes(gap), lines]));
      const lostSince = (this.gap?.missing ?? 0) - (gap?.missing ?? 0);
      this.gap = lostSince === 0 ? undefined : { time: this.deps.timestamp(), missing: lostSince };
      this.failing = lostSince > 0;
      return true;
    } catch (error) {
      this.lose(batch?.lines ?? 0, error);
      return false;
    }
  }

  private lose(lines: number, error: unknown): void {
    const { logger, missing, timestamp } = this.deps;
    missing.add(lines);
    this.gap = { time: this.gap?.time ?? timestamp(), missing: (this.gap?.missing ?? 0) + lines };
    if (!this.failing) logger.warn(caller, "lines of the audit log are lost", { error });
    this.failing = true;
  }
}

function gapBytes(gap: GapLine): Uint8Array {
  return utf8Bytes(`${JSON.stringify(gap)}\n`);
}

export const auditMetrics = {
  quorate_audit_lines_missing_total: counter(
    "Lines that the audit log lost, because its disk was too slow or full",
  ),
};

/** Errors: ConfigError if the file cannot be opened. */
export async function openAudit(
  options: AuditOptions & AuditFileOptions,
  { clock, logger, registry, memory }: Pick<ExtensionContext, "memory" | "clock" | "logger" | "registry">,
): Promise<{ readonly log: Audit; readonly close: () => Promise<void> }> {
  const timestamps = new LogTimestamps();
  const timestamp = (): string => timestamps.now();
  const missing = registry.with(auditMetrics).counter("quorate_audit_lines_missing_total");
  const output = new AuditFile(options);
  await output.check();
  const writer = new AuditWriter({ clock, logger, output, timestamp, missing, shares: memory.shares });
  return { log: new Audit(options, { sink: writer, timestamp }), close: () => writer.close() };
}
