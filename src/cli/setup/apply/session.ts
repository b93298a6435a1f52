/** One SSH session with a host, by the system's `ssh`. The host's lock ends with it. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { hostname, userInfo } from "node:os";
import { escapeControls } from "../../../base/text/printed-text.js";
import { setInterval, setTimeout } from "../../../base/timers.js";
import { agentScript, busyStatus, remoteCommand, silenceSecondsMax, type Verb } from "./agent.js";

/** Nothing here weakens the check of host keys, or replaces the admin's own configuration of users, keys and jump hosts. */
const sshOptions = ["-T", "-o", "ConnectTimeout=10", "-o", "ServerAliveInterval=10"];
/** The status with which ssh reports its own failures. */
const sshFailed = 255;
/** The agent sends at most half of that. */
const answerBytesMax = 2_000_000;
const errorBytesMax = 2_000;

export type Inputs = Readonly<Record<string, string | Buffer>>;

/** A failure on a host. Its message may quote the host, without control characters. */
export class HostError extends Error {
  constructor(
    message: string,
    /** False if the host has answered. */
    readonly isUnreachable: boolean,
  ) {
    super(escapeControls(message.trim().slice(-errorBytesMax), "\n"));
  }
}

/** The verb has changed nothing, and may work later. */
export class HostBusyError extends HostError {}

interface SessionOptions {
  /** The destination as ssh accepts it. */
  readonly destination: string;
  /** "": as ssh is configured. */
  readonly user: string;
  readonly environment: NodeJS.ProcessEnv;
  /** The timeout of each answer. */
  readonly waitMs: number;
}

export class Session {
  private readonly child: ChildProcessWithoutNullStreams;
  private readonly mark = randomUUID();
  private output = "";
  private errors = "";
  private ended: HostError | undefined;
  private changed = (): void => {};
  private readonly keepAlive = setInterval(
    () => this.child.stdin.write("\n"),
    (1_000 * silenceSecondsMax) / 4,
  );

  private constructor(private readonly options: SessionOptions) {
    const { destination, user, environment } = options;
    const login = user === "" ? [] : ["-l", user];
    this.child = spawn("ssh", [...sshOptions, ...login, "--", destination, remoteCommand], {
      env: environment,
    });
    const { stdin, stdout, stderr } = this.child;
    // The exit says why.
    stdin.on("error", () => {});
    stdout.setEncoding("utf8").on("data", (text: string) => {
      if (this.ended === undefined) this.output += text;
      if (this.output.length > answerBytesMax) this.end(new HostError("its answer is too long", false));
      this.changed();
    });
    stderr.setEncoding("utf8").on("data", (text: string) => {
      this.errors = (this.errors + text).slice(-errorBytesMax);
    });
    this.child.on("error", (error) => this.end(new HostError(`cannot run ssh: ${error.message}`, false)));
    this.child.on("close", (status) => {
      const isUnreachable = status === sshFailed || status === null;
      const advice = isUnreachable
        ? ""
        : "\nLog in as root, or as a user who may run sudo without a password";
      // A forced command, as for root on a cloud image, prints its hint on standard output.
      const said = `${isUnreachable ? "" : this.output.trim()}\n${this.errors.trim()}`.trim();
      this.end(new HostError((said || "the SSH session has ended") + advice, isUnreachable));
    });
  }

  /** Resolves when it has the host's lock. Errors: HostError. */
  static async open(options: SessionOptions): Promise<Session> {
    const session = new Session(options);
    session.child.stdin.write(`${agentScript()}${session.mark}\n${adminName()}\n`);
    try {
      await session.answer();
      return session;
    } catch (error) {
      session.close();
      throw error;
    }
  }

  /** Resolves to the verb's output. One request at a time. Errors: HostError. */
  request(verb: Verb, inputs: Inputs = {}): Promise<string> {
    const { stdin } = this.child;
    stdin.write(`${verb} ${Object.keys(inputs).length}\n`);
    for (const [name, content] of Object.entries(inputs)) {
      if (!/^(?:files\/)?\w[\w.-]*$/.test(name)) throw new TypeError(`invalid name of an input: ${name}`);
      stdin.write(`${name} ${Buffer.byteLength(content)}\n`);
      stdin.write(content);
    }
    return this.answer();
  }

  close(): void {
    this.end(new HostError("the SSH session was closed", true));
  }

  private answer(): Promise<string> {
    const { waitMs } = this.options;
    const lastLine = new RegExp(`\n${this.mark} (\\d+)\n`);
    return new Promise((resolve, reject) => {
      const late = new HostError(
        `no answer within ${waitMs / 1_000} s; if it needs longer, raise --wait`,
        true,
      );
      const timer = setTimeout(() => this.end(late), waitMs);
      this.changed = () => {
        const found = lastLine.exec(this.output);
        if (found === null && this.ended === undefined) return;
        const text = this.output.slice(0, found?.index);
        this.output = "";
        this.changed = () => {};
        clearTimeout(timer);
        if (found === null) reject(this.ended);
        else if (found[1] === "0") resolve(text);
        else if (found[1] === String(busyStatus)) reject(new HostBusyError(text, false));
        else reject(new HostError(text.trim() || `status ${found[1]}`, false));
      };
      this.changed();
    });
  }

  private end(reason: HostError): void {
    this.ended ??= reason;
    clearInterval(this.keepAlive);
    const { stdin, stdout, stderr } = this.child;
    // A master process of ssh may keep these open.
    for (const stream of [stdin, stdout, stderr]) stream.destroy();
    this.child.kill();
    this.changed();
  }
}

function adminName(): string {
  let user = `uid ${process.getuid?.()}`;
  try {
    user = process.env.SUDO_USER ?? userInfo().username;
  } catch {
    // A container may run as a user without a name.
  }
  return escapeControls(`${user}@${hostname()}`);
}
