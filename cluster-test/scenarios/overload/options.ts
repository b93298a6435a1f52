/** The options that only `overload` has, for `parseArgs`. */
import type { parseArgs } from "node:util";

export const overloadOptions = {
  loads: { type: "string" },
  times: { type: "string" },
  hosts: { type: "string" },
  "cpu-percent": { type: "string" },
  beside: { type: "string" },
  "server-flags": { type: "string" },
  plot: { type: "string" },
  logs: { type: "string" },
  short: { type: "boolean" },
} as const;

export type OverloadOptions = Readonly<
  ReturnType<typeof parseArgs<{ options: typeof overloadOptions }>>["values"]
>;
