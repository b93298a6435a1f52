/** A process that lets a test use a client library of any language. It speaks the protocol of test/interop/go/kv. */
import { Agent, type IncomingMessage } from "node:http";
import { type Access, credentialsOf } from "../../test/support/clients/access.js";
import { openPost } from "../../test/support/clients/http-post.js";
import { TestProcess } from "../../test/support/processes/child-process.js";

const stopGraceMs = 1_000;

export class ClientProgram {
  private readonly agent = new Agent({ keepAlive: true });

  private constructor(
    private readonly name: string,
    private readonly process: TestProcess,
    private readonly address: string,
  ) {}

  static async start(command: string, args: readonly string[]): Promise<ClientProgram> {
    const process = new TestProcess(command, args);
    const address = await process.stdout.waitFor("its address", () => true);
    return new ClientProgram(args.at(-1) ?? command, process, address);
  }

  /** Resolves with the head of the response. A request that failed has the error as its body, and a status other than 200. */
  send(access: Access, request: object, signal?: AbortSignal): Promise<IncomingMessage> {
    const body = { ...request, endpoints: access.endpoints, credentials: credentialsOf(access) };
    const options = { agent: this.agent, ...(signal && { signal }) };
    return openPost(`http://${this.address}/`, JSON.stringify(body), options);
  }

  requireRunning(): void {
    if (!this.process.running) throw new Error(`${this.name} has exited:\n${this.process.stderr.tail(20)}`);
  }

  async stop(): Promise<void> {
    this.agent.destroy();
    await this.process.stop(stopGraceMs);
  }
}
