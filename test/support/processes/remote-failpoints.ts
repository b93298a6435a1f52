import type { FailpointName } from "../../../src/base/etcd/failpoint.js";
import { httpGet } from "../clients/http-get.js";
import { freePorts } from "../network/ports.js";

/** Sets the failpoints of a running member. */
export class RemoteFailpoints {
  private constructor(private readonly address: string) {}

  static async choosePort(): Promise<RemoteFailpoints> {
    const [port] = await freePorts(1);
    return new RemoteFailpoints(`127.0.0.1:${port}`);
  }

  /** The environment with which the member must be started. */
  get env(): Readonly<Record<string, string>> {
    return { GOFAIL_HTTP: this.address };
  }

  /** `time` is in the format of Go, such as 1s. */
  async sleepOnce(name: FailpointName, time: string): Promise<void> {
    await fetch(`http://${this.address}/${name}`, { method: "PUT", body: `1*sleep("${time}")` });
  }

  /** The member is killed when it comes there for the `time`-th time from now. */
  async crashAt(name: FailpointName, time: number): Promise<void> {
    const body = time === 1 ? "panic" : `${time - 1}*off->panic`;
    await fetch(`http://${this.address}/${name}`, { method: "PUT", body });
  }

  /** Resolves when the member has reached the failpoint. */
  async reached(name: FailpointName): Promise<void> {
    while ((await httpGet(`http://${this.address}/${name}/count`)).body !== "1");
  }
}
