/** Reads what `history` and `undo` print. */
import { expect } from "vitest";
import { type RunOptions, run } from "../../support/fakes/fake-host.js";

export function jsonLines({ out, error }: { readonly out: string | Buffer; readonly error: string }) {
  expect(error).not.toContain("Error");
  return String(out)
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line));
}

/** Types the command that undoes an undo or a delete. Its words must need no quotes. */
export function wayBack(printed: string, options: RunOptions = {}) {
  const words = /^To undo this: quorate (.*)$/m.exec(printed)![1]!.split(" ");
  // The default could reach another cluster on this host.
  expect(`${words} ${options.environment?.ETCDCTL_ENDPOINTS ?? ""}`).toMatch(/127\.0\.0\.1:\d+/);
  return run(["--command-timeout=60s", ...words], { program: "quorate", ...options });
}
