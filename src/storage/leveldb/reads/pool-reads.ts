/**
 * Bounds the reads in the thread pool, so that the log's sync never waits behind them, and a stalled disk leaves threads free. The members
 * of a process share the pool, so they share the bound.
 */
import { read } from "node:fs";
import { assert } from "../../../base/assert.js";
import { poolReadsMax } from "../../../base/async/thread-pool.js";

export interface Read {
  readonly descriptor: number;
  readonly offset: number;
  readonly target: Uint8Array;
  readonly done: (error: Error | null, bytes: number) => void;
}

let reserved = 0;
/** read-queue.ts bounds those of each member. */
const waiting: Read[] = [];

export function readInPool(wanted: Read): void {
  if (reservePoolThread()) start(wanted);
  else waiting.push(wanted);
}

/** Reserves a thread for one read. False if the reads have all their threads. */
export function reservePoolThread(): boolean {
  if (reserved === poolReadsMax()) return false;
  reserved++;
  return true;
}

/** The read that has waited longest gets the thread. */
export function releasePoolThread(): void {
  assert(reserved > 0, "a thread is released only once");
  const next = waiting.shift();
  if (next === undefined) reserved--;
  else start(next);
}

function start({ descriptor, offset, target, done }: Read): void {
  read(descriptor, target, 0, target.length, offset, (error, bytes) => {
    releasePoolThread();
    done(error, bytes);
  });
}
