/**
 * The log of the process: one line per event, in JSON or console format, to stderr, stdout or files.
 *
 * All lines of one turn of the event loop are written together. A pipe without a reader or a stalled disk must not stop the
 * event loop, so lines wait in memory, up to shares.logBacklogBytesMax. Further lines are counted and dropped. `flush` writes
 * the waiting lines, and blocks: it is for a process that ends.
 */

import { type LogFields, type Logger, type LogLevel, logLevels } from "../../base/logger.js";
import type { MemoryShares } from "../../memory/port.js";
import type { LogConfig } from "../flags/config-parts.js";
import type { LogOutput } from "./log-file.js";
import { formatConsoleLine, formatJsonLine, type LogLine, LogTimestamps } from "./log-format.js";
import { openLogOutput } from "./log-output.js";
import { LogSampler } from "./log-sampler.js";

/** Time to write the waiting lines to a full pipe or a slow disk when the process ends. */
const flushMsMax = 200;

export class LogWriter implements Logger {
  private readonly threshold: number;
  private readonly format: (line: LogLine) => string;
  private readonly timestamps = new LogTimestamps();
  private lines: string[] = [];
  private linesLength = 0;
  private scheduled = false;
  private droppedLines = 0;
  /** Samples only warnings and errors. Lower levels record changes, such as those of users, or were asked for. */
  private readonly sampler = new LogSampler((message, lines) =>
    this.write("warn", "server/log", "suppressed repeated log lines", { message, lines }),
  );

  constructor(
    config: Pick<LogConfig, "level" | "format">,
    private readonly outputs: readonly LogOutput[],
    private readonly shares: MemoryShares,
  ) {
    this.threshold = logLevels.indexOf(config.level);
    this.format = config.format === "console" ? formatConsoleLine : formatJsonLine;
  }

  debug(caller: string, message: string, fields?: LogFields): void {
    this.write("debug", caller, message, fields);
  }

  info(caller: string, message: string, fields?: LogFields): void {
    this.write("info", caller, message, fields);
  }

  warn(caller: string, message: string, fields?: LogFields): void {
    if (this.sampler.passes(message)) this.write("warn", caller, message, fields);
  }

  error(caller: string, message: string, fields?: LogFields): void {
    if (this.sampler.passes(message)) this.write("error", caller, message, fields);
  }

  /** Writes the last line of a process that cannot continue. The line is written before this returns. */
  fatal(caller: string, message: string, fields?: LogFields): void {
    this.write("fatal", caller, message, fields);
    this.flush();
  }

  /** Writes the last line of a process that stops because of a bug. The line is written before this returns. */
  panic(caller: string, message: string, fields?: LogFields): void {
    this.write("panic", caller, message, fields);
    this.flush();
  }

  /** Writes all waiting lines. Gives up after 200 ms if an output does not accept them. */
  flush(): void {
    this.handOver();
    const deadline = performance.now() + flushMsMax;
    for (const output of this.outputs) output.drain(deadline);
  }

  private write(level: LogLevel, caller: string, message: string, fields: LogFields | undefined): void {
    if (logLevels.indexOf(level) < this.threshold) return;
    const line = this.format({ level, timestamp: this.timestamps.now(), caller, message, fields });
    if (this.linesLength + line.length > this.shares.logBacklogBytesMax) {
      this.droppedLines++;
      return;
    }
    this.lines.push(line);
    this.linesLength += line.length;
    if (this.scheduled) return;
    this.scheduled = true;
    setImmediate(() => this.handOver());
  }

  private handOver(): void {
    this.scheduled = false;
    if (this.lines.length === 0) return;
    const batch = Buffer.from(this.lines.join(""), "utf8");
    const count = this.lines.length;
    this.lines = [];
    this.linesLength = 0;
    const accepted = this.outputs.filter((output) => output.write(batch));
    // The warning waits until all outputs accept lines again. It would be dropped too.
    if (accepted.length < this.outputs.length) this.droppedLines += count;
    else if (this.droppedLines > 0) {
      this.warn("server/log", "dropped log lines; the output is behind", { lines: this.droppedLines });
      this.droppedLines = 0;
    }
  }
}

/** Opens the outputs listed in `config`. Throws the file system's error if a file cannot be opened. */
export function openLogWriter(config: LogConfig, shares: MemoryShares): LogWriter {
  return new LogWriter(
    config,
    config.outputs.map((output) => openLogOutput(output, config.rotation, shares)),
    shares,
  );
}
