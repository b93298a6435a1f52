/** Length-prefixed messages. They are the same wherever the stream is cut. */
import { deepEqual } from "node:assert/strict";
import { MessageReader, messagePrefix, newMemory } from "../../../src/http2/grpc/grpc-framing.js";
import { RpcStatus } from "../../../src/http2/rpc.js";
import { chunksOf, type FuzzTarget, streamSeeds } from "../target.js";

const receiveBytesMax = 70_000;

function messagesIn(chunks: readonly Buffer[]): readonly string[] {
  const messages: string[] = [];
  const reader = new MessageReader(receiveBytesMax, newMemory, (bytes, compressed) => {
    messages.push(`${compressed} ${Buffer.from(bytes).toString("hex")}`);
    if (bytes.length % 2 === 1) reader.pause();
  });
  for (const chunk of chunks) for (let at = 0; at < chunk.length;) at = reader.push(chunk, at, chunk.length);
  return [...messages, `${reader.begunBytes} bytes left`];
}

export const target: FuzzTarget = {
  seeds: () =>
    streamSeeds(
      ...[0, 1, 20, 300].map((length) =>
        Buffer.concat([messagePrefix(length, length === 20), Buffer.alloc(length, length)]),
      ),
    ),
  parse: (input) => deepEqual(messagesIn(chunksOf(input)), messagesIn([input.subarray(1)])),
  errors: [RpcStatus],
};
