/** `node:fs` and `node:fs/promises`: each call in its three forms, which block, call back, and return a promise. */
import { constants } from "node:fs";
import { promisify } from "node:util";
import { FileCalls } from "./file-calls.js";
import type { Process } from "./process.js";

type Call = (...args: unknown[]) => unknown;

/** The promises of these calls have their result in a field. */
const resultFields: Readonly<Record<string, string>> = {
  read: "bytesRead",
  write: "bytesWritten",
  writev: "bytesWritten",
};

export function fsModules(calls: FileCalls, process: Process) {
  const fs: Record<string, unknown> = { constants };
  const promises: Record<string, Call> = {};
  for (const name of Object.getOwnPropertyNames(FileCalls.prototype)) {
    const call = (calls[name as keyof FileCalls] as Call).bind(calls);
    const field = resultFields[name];
    promises[name] = (...args) =>
      process.inPool(() => (field === undefined ? call(...args) : { [field]: call(...args) }));
    const withCallback: Call = (...args) => {
      const done = args.pop() as Call;
      process.inPool(() => call(...args)).then((result) => done(null, result), done);
    };
    fs[name] = Object.assign(withCallback, { [promisify.custom]: promises[name] });
    fs[`${name}Sync`] = call;
  }
  const open = async (...args: unknown[]) => {
    const fd = await promises.open!(...args);
    // A handle's `stat` is `fstat`, and so on.
    const methods = Object.keys(promises)
      .map((name) => name.replace(/^f/, ""))
      .map((name) => [name, (promises[`f${name}`] ?? promises[name]!).bind(undefined, fd)]);
    return { fd, ...Object.fromEntries(methods), [Symbol.asyncDispose]: () => promises.close!(fd) };
  };
  return { fs, "fs/promises": { ...promises, constants, open } };
}
