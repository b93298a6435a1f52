/** This member's --cluster-size-file, and the size on which the files of the voters agree. */
import { askOthers } from "../cluster/ask-others.js";
import type { SelfManagedDeps, SelfManagedOptions } from "./managed-log.js";

export class SizeFile {
  /** The size as last read; 0 without a valid file. */
  size = 0;
  problem: string | undefined;

  constructor(
    private readonly options: SelfManagedOptions,
    private readonly deps: Pick<SelfManagedDeps, "port" | "cluster" | "peers">,
  ) {}

  async read(): Promise<void> {
    try {
      const text = (await this.deps.port.readSizeFile())?.trim();
      if (text && !/^\d{1,9}$/.test(text)) throw new Error("it must contain one whole number");
      // An empty file or 0 is no size: a StatefulSet without replicas only pauses.
      [this.size, this.problem] = [Number(text ?? 0), undefined];
    } catch (error) {
      const reason = error instanceof Error ? error.message : error;
      [this.size, this.problem] = [0, `${this.options.name} ignores its --cluster-size-file: ${reason}`];
    }
  }

  /** The names of the connected voters that do not report `size`. */
  async dissenters(size: number): Promise<readonly string[]> {
    const { cluster, peers } = this.deps;
    const { memberId, requestTimeoutMs } = this.options;
    const members = cluster.members().filter(({ id, isLearner }) => !isLearner && peers.about(id).isActive);
    const answers = await askOthers("sizeFile", undefined, requestTimeoutMs, { memberId, members, peers });
    const ids = answers.filter(({ answer }) => answer !== size).map(({ id }) => id);
    return members.filter(({ id }) => ids.includes(id)).map(({ name }) => name);
  }
}
