/**
 * Sends all records below a prefix, and then each change of them, from the state of a member. It watches only its prefix, so
 * other keys cost it nothing.
 */

import { waitOver } from "../../base/async/next-turn.js";
import type { Revision } from "../../base/brand.js";
import { bytesToLatin1, latin1ToBytes, utf8Text } from "../../base/bytes.js";
import { type KeySpan, prefixSpan } from "../../base/collections/key-interval.js";
import { StoreError } from "../../base/etcd/errors.js";
import type { Logger } from "../../base/logger.js";
import { ownServer } from "../../core/auth/caller.js";
import { decodeKeyValue, type KeyValue } from "../../core/mvcc/key-value.js";
import { wholeRange } from "../../core/mvcc/requests.js";
import type { Clock } from "../../core/ports/clock.js";
import { Event_EventType } from "../../gen/kv.js";
import { processLoop } from "../../loop/process-loop.js";
import type { Member } from "../../member/contract.js";
import { unlimitedAccount } from "../../memory/budget.js";
import { KeyEventReader } from "../../net/api/watch/key-events.js";
import type { FeedMessage, RecordChange } from "./records.js";

interface RecordFeedDeps {
  readonly member: Pick<Member, "keys">;
  readonly clock: Pick<Clock, "after">;
  readonly logger: Logger;
  /** Sends a message. Resolves when there is room for the next one. */
  readonly send: (message: FeedMessage) => Promise<void>;
}

/** Pause after a failure: the member is replacing its store, or compacted the history before the watch began. */
const retryMs = 100;

export class RecordFeed {
  private readonly span: KeySpan;
  private stopped = false;
  private cancel: () => void = () => {};

  constructor(
    prefix: string,
    private readonly deps: RecordFeedDeps,
  ) {
    this.span = prefixSpan(latin1ToBytes(`${prefix}/`));
  }

  /** Resolves after `stop`. Rejects only if the member must stop: its data is damaged. */
  async run(): Promise<void> {
    while (!this.stopped) {
      try {
        const revision = await this.sendAll();
        if (!this.stopped) await this.sendChanges(revision);
      } catch (error) {
        if (this.stopped) return;
        if (!(error instanceof StoreError)) throw error;
        this.deps.logger.info("dns", "reading all records again", { reason: error.message });
        await new Promise<void>((resolve) => this.deps.clock.after(retryMs, resolve));
      }
    }
  }

  stop(): void {
    this.stopped = true;
    this.cancel();
  }

  /** Sends the present records, in slices, and returns their revision. */
  private async sendAll(): Promise<Revision> {
    const { member, send } = this.deps;
    await send({ kind: "start" });
    const cursor = member.keys.openRange({ ...wholeRange, ...this.span }, ownServer);
    // After `stop`, the thread may take no more messages.
    for (let done = false; !done && !this.stopped;) {
      const changes: RecordChange[] = [];
      done = cursor.nextInto({ take: (pair) => void changes.push(putChange(decodeKeyValue(pair))) });
      await send({ kind: "changes", changes });
      if (cursor.waitsFor !== undefined) await waitOver(cursor.waitsFor);
      if (!done) await processLoop.nextStep();
    }
    if (!this.stopped) await send({ kind: "loaded" });
    return cursor.revision;
  }

  private async sendChanges(after: Revision): Promise<never> {
    const onCancel = (listener: () => void): void => {
      this.cancel = listener;
    };
    using reader = new KeyEventReader(this.deps.member, [this.span], after + 1, {
      onCancel,
      account: unlimitedAccount,
    });
    while (true) {
      const events = await reader.next();
      const changes = events.map(({ type, kv }): RecordChange => {
        if (type === Event_EventType.PUT) return putChange(kv!);
        return { key: bytesToLatin1(kv!.key), value: undefined, lease: 0n };
      });
      await this.deps.send({ kind: "changes", changes });
    }
  }
}

function putChange({ key, value, lease }: Pick<KeyValue, "key" | "value" | "lease">): RecordChange {
  return { key: bytesToLatin1(key), value: utf8Text(value), lease };
}
