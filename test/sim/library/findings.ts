/** The promises of the client library, by name. A run ends with the first that is broken. */
import { Violation } from "../checks/violation.js";

export const promises = {
  "every change":
    "a loop over a copy gets every change once and in order, and does not end while it does nothing slow",
  "right copy": "a copy is the state of the store at its revision",
  "true age":
    "a copy has every change that was acknowledged before the time that it names, or before `fresh()`",
  "one holder": "a lock has one holder at a time, unless a failover has lost the key of one",
  "given up": "a lock that was given up is free for others",
  lease: "a program hears of the end of its lease before the store ends it",
  "leaders in order": "an observer sees the leaders of an election in their order, and none before its time",
  "one write": "a write is never executed twice",
  "true outcome":
    "a write that was answered is there, and one that failed without `mayHaveBeenApplied` is not",
  "no lost job": "a job that was added is completed after the faults have ended",
  "one completion": "a job is completed at most once, and `complete` says truly whether it has done so",
  "one leader":
    "the function of `whileLeader` begins only after the signal of each other one is aborted, and runs again after the faults",
  "small cost":
    "requests and bytes stay within a small multiple of what the programs asked for and what changed",
  "nothing left": "a program that has released everything holds no watch, timer, key or map entry",
} as const;

export type Promised = keyof typeof promises;

export function broken(promise: Promised, text: string): Violation {
  return new Violation(promise, text);
}
