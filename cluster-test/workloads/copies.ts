/**
 * A client writes keys, some at each member, and then reads them at all members. Each must have them with the value and the revision that were
 * acknowledged. The hashes at the end of a run are too late for that: a member that has gone wrong soon lags after a fault, gets an image
 * of the store, and is right again.
 */
import type { QuorateClient } from "../../src/client/index.js";
import { type Breach, Clients, outcomeOf, type Timed, textOf, type Workload } from "./workload.js";

const putsPerRead = 10;

export interface Copy {
  readonly key: string;
  readonly value: string;
  readonly revision: number;
}

export interface CopyRead extends Timed {
  /** Puts that were acknowledged before the read. Each key is written once. */
  readonly written: readonly Copy[];
  readonly found: readonly Copy[];
}

interface Members extends AsyncDisposable {
  readonly all: readonly QuorateClient[];
}

export class Copies implements Workload {
  readonly operations: CopyRead[] = [];
  private readonly clients: Clients<Members>;
  private begun = 0;

  constructor(
    private readonly prefix: string,
    members: number,
    openAt: (at: number) => QuorateClient,
  ) {
    const open = (): Members => {
      const all = Array.from({ length: members }, (_, at) => openAt(at));
      const close = async () => void (await Promise.all(all.map((client) => client.close())));
      return { all, [Symbol.asyncDispose]: close };
    };
    this.clients = new Clients({ count: 1, restMs: 400, open }, ({ all }) => this.step(all));
  }

  stop(): Promise<void> {
    return this.clients.stop();
  }

  async check(): Promise<readonly Breach[]> {
    return checkCopies(this.operations);
  }

  private async step(members: readonly QuorateClient[]): Promise<void> {
    const prefix = `${this.prefix}${++this.begun}/`;
    const puts = Array.from({ length: putsPerRead }, async (_, at): Promise<readonly Copy[]> => {
      const [key, value] = [`${prefix}${at}`, `value ${at}`];
      const put = await outcomeOf(members[at % members.length]!.kv.put(key, value));
      return put.kind === "done" ? [{ key, value, revision: Number(put.answer.header!.revision) }] : [];
    });
    const written = (await Promise.all(puts)).flat();
    if (written.length === 0) return;
    await Promise.all(members.map((member, at) => this.read(member, `m${at + 1}`, prefix, written)));
  }

  private async read(
    member: QuorateClient,
    name: string,
    prefix: string,
    written: readonly Copy[],
  ): Promise<void> {
    const startedMs = performance.now();
    const read = await outcomeOf(member.kv.get(prefix, { prefix: true }));
    if (read.kind !== "done") return;
    const found = read.answer.kvs.map(({ key, value, modRevision }) => ({
      key: textOf(key),
      value: textOf(value),
      revision: Number(modRevision),
    }));
    this.operations.push({ client: name, startedMs, endedMs: performance.now(), written, found });
  }
}

export function checkCopies(reads: readonly CopyRead[]): readonly Breach[] {
  const describe = (copy: Copy | undefined): string =>
    copy === undefined ? "nothing" : `"${copy.value}" at revision ${copy.revision}`;
  return reads.flatMap((read) =>
    read.written.flatMap((put) => {
      const [written, found] = [put, read.found.find(({ key }) => key === put.key)].map(describe);
      if (found === written) return [];
      const what = `${put.key} was acknowledged as ${written}, and ${read.client} has ${found}`;
      return [{ what, operations: [read] }];
    }),
  );
}
