/** Numbers as people read them. */
import { digits } from "../../src/base/text/age-text.js";

export function bytesText(bytes: number): string {
  const units = ["B", "KB", "MB", "GB", "TB"];
  const at = bytes < 1 ? 0 : Math.min(units.length - 1, Math.floor(Math.log(bytes) / Math.log(1024)));
  const value = bytes / 1024 ** at;
  return `${at === 0 || value >= 100 ? Math.round(value) : value.toFixed(1)} ${units[at]}`;
}

export function secondsText(exact: number): string {
  const seconds = Math.max(0, Math.round(exact));
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3_600) return `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
  return `${Math.floor(seconds / 3_600)} h ${Math.floor((seconds % 3_600) / 60)} min`;
}

/** 0.42 ms, 4.2 ms, 42 ms, 4.2 s. */
export function durationText(ms: number): string {
  return ms >= 1_000 ? `${digits(ms / 1_000)} s` : `${digits(ms)} ms`;
}

export function countText(count: number): string {
  return digits(count);
}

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
