/**
 * The thread that runs the libraries for age and S3. On the event loop they would delay requests: they encrypt, hash whole parts of an
 * upload, and read files synchronously. It starts with the first job, and keeps the process alive only while a caller waits for it.
 */
import { MessageChannel, Worker } from "node:worker_threads";
import { onAbort } from "../../../../base/async/on-abort.js";
import { builtFile } from "../../../../base/built-file.js";
import type { Job, JobMessage } from "./jobs.js";
import { receiveStream, type SentError, sendStream } from "./port-stream.js";

export type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

interface JobOptions {
  /** The job's input. If it throws, the job throws the same error. Chunks that another job has yielded are consumed. */
  readonly input?: Bytes;
  readonly signal?: AbortSignal | undefined;
  /** Gives a failure of the job its class. */
  readonly toError: (sent: SentError) => Error;
}

interface RunningWorker {
  readonly worker: Worker;
  /** Resolves with the reason. */
  readonly exited: Promise<SentError>;
}

/**
 * A member keeps the thread for good, so memory counts most. But the requests that a restore has in flight outlive so small a young
 * generation, which costs the thread over half more CPU time.
 */
const youngGenerationMb = { member: 3, command: 48 } as const;

export class BackupThread {
  private running: RunningWorker | undefined;
  private user: keyof typeof youngGenerationMb = "member";

  /** The thread gets a copy of `environment` when it starts. */
  constructor(private readonly environment: NodeJS.ProcessEnv) {}

  /** Sizes the thread for a process that exits after its restore. Call it before the first job. */
  sizeForCommand(): void {
    this.user = "command";
  }

  /** The job starts with the first `next`, and is cancelled by `return`. */
  async *run<Item>(job: Job, { input = [], signal, toError }: JobOptions): AsyncGenerator<Item> {
    signal?.throwIfAborted();
    this.running ??= this.start();
    const { worker, exited } = this.running;
    const [inputs, outputs] = [new MessageChannel(), new MessageChannel()];
    const message: JobMessage = { job, input: inputs.port2, output: outputs.port2 };
    worker.postMessage(message, [message.input, message.output]);

    let inputError: unknown;
    async function* watchedInput(): AsyncGenerator<Uint8Array> {
      try {
        yield* input;
      } catch (error) {
        inputError = error;
        throw error;
      }
    }
    void sendStream(inputs.port1, watchedInput());
    const cancel = (): void => {
      outputs.port1.close();
      inputs.port1.close();
    };
    const stopListening = onAbort(signal, cancel);
    try {
      yield* receiveStream<Item>(outputs.port1, (sent) => sent);
    } catch (sent) {
      signal?.throwIfAborted();
      // Nothing else closes the port, so the thread is exiting.
      if (sent === undefined) worker.ref();
      throw inputError ?? toError((sent as SentError | undefined) ?? (await exited));
    } finally {
      stopListening();
      cancel();
    }
  }

  /** Running jobs fail. The next one starts a new thread. */
  async stop(): Promise<void> {
    await this.running?.worker.terminate();
  }

  private start(): RunningWorker {
    const file = builtFile("server/backups/backup-worker.js");
    if (file === undefined) throw new Error("buckets and encryption need quorate's folder dist/bundle");
    const worker = new Worker(file, {
      // It gets none of the program's preloads.
      execArgv: [],
      env: { ...this.environment, NODE_OPTIONS: "", NODE_NO_WARNINGS: "1" },
      resourceLimits: { maxYoungGenerationSizeMb: youngGenerationMb[this.user] },
    });
    worker.unref();
    let message = "the backup thread has exited";
    worker.on("error", (error: Error) => {
      message += `: ${error.message}`;
    });
    const exited = new Promise<SentError>((resolve) => {
      worker.once("exit", () => {
        this.running = undefined;
        resolve({ name: "Error", message });
      });
    });
    return { worker, exited };
  }
}

/** All members and commands of a process share it. */
export const backupThread = new BackupThread(process.env);
