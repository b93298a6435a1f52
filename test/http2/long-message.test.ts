/** If this fails, each long answer keeps a step that was sent already, and thousands of them fill a container. */
import { expect, test } from "vitest";
import { nextTurn } from "../../src/base/async/next-turn.js";
import type { Wait } from "../../src/base/async/steps.js";
import { LongMessage } from "../../src/base/protobuf/long-message.js";
import { collectNow } from "../../src/base/runtime/garbage-collector.js";
import { deferred } from "../support/cleanup.js";
import { startServer, unary } from "../support/network/grpc-server.js";
import { GrpcJsClient } from "./grpc-js-client.js";

const stepBytes = 100_000;

/** Two steps, with a wait for the disk between them. */
class Waiting extends LongMessage {
  readonly bytes = 2 * stepBytes;
  readonly steps: WeakRef<ArrayBufferLike>[] = [];
  endWait: (() => void) | undefined;

  next(): readonly Uint8Array[] {
    const step = new Uint8Array(stepBytes);
    this.steps.push(new WeakRef(step.buffer));
    return [step];
  }

  override get waitsFor(): Wait | undefined {
    if (this.steps.length !== 1) return undefined;
    return {
      isOver: false,
      whenOver: (listener) => {
        this.endWait = listener;
      },
    };
  }

  close(): void {}
}

test("a long answer that waits for its next step does not keep the last one", async () => {
  const message = new Waiting();
  await using server = await startServer({ methods: [unary("Long", async () => message)] });
  const client = new GrpcJsClient(server.port, {});
  await using _client = deferred(() => client.close());
  const answer = client.unary("Long", Buffer.alloc(0));
  await expect.poll(() => message.endWait).toBeDefined();
  const isKept = async (): Promise<boolean> => {
    await nextTurn();
    collectNow();
    return message.steps[0]!.deref() !== undefined;
  };
  await expect.poll(isKept).toBe(false);
  message.endWait!();
  expect(await answer).toHaveLength(message.bytes);
});
