/** Numbers as people read them. */
import { countText } from "../../src/base/text/quantities.js";

export function keysText(count: number): string {
  return `${countText(count)} ${count === 1 ? "key" : "keys"}`;
}

/** The time of day. */
export function clockText(atMs: number, { seconds }: { readonly seconds: boolean }): string {
  return new Date(atMs).toLocaleTimeString("en", {
    hour: "2-digit",
    minute: "2-digit",
    hourCycle: "h23",
    ...(seconds && { second: "2-digit" }),
  });
}
