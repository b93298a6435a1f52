/** Sets the state of loaded modules for one test file, and checks afterwards that the file has left it so. */
import { EventEmitter } from "node:events";
import { Socket } from "node:net";
import { afterAll, expect } from "vitest";
import { limits } from "../../../src/base/limits.js";
import { isOverwrittenSoon } from "../../../src/base/runtime/shared-reads.js";
import { clientLimits } from "../../../src/client/limits.js";
import { standbyLimits } from "../../../src/extensions/standby/limits.js";
import { memoryOfProcess } from "../../../src/server/process/process-memory.js";
import { testMemory } from "../fakes/test-memory.js";
import { killLeftProcesses } from "../processes/child-process.js";

export function prepareModules(): void {
  afterAll(killLeftProcesses);

  for (const { pool } of [testMemory, memoryOfProcess()]) {
    // What uses memory that it has given back then finds wrong bytes at once.
    pool.overwritesFree = true;
    // An earlier file has left free buffers. The first call only marks them as unused.
    pool.dropUnused();
    pool.dropUnused();
  }

  // So does what keeps bytes in the buffer that all sockets read into.
  Socket.prototype.emit = function (event: string, ...args: unknown[]) {
    const isHeard = EventEmitter.prototype.emit.call(this, event, ...args);
    const [chunk] = args;
    if (event === "data" && chunk instanceof Uint8Array && isOverwrittenSoon(chunk)) chunk.fill(0xdb);
    return isHeard;
  };

  // The defaults of a client are for users. A busy host can take longer.
  Object.assign(clientLimits, { clientCallMs: 60_000, clientDialMs: 60_000 });

  // Otherwise another file would fail, and only in some orders.
  const shared = () => ({
    ...limits,
    ...clientLimits,
    ...standbyLimits,
    ...testMemory.shares,
    directory: process.cwd(),
  });
  const found = shared();
  afterAll(() => expect(shared(), "a file must restore what it changes").toEqual(found));
}
