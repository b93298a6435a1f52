/** Runs `quorate clients`, and reads its JSON. */
import { type RunOptions, run } from "../../support/fakes/fake-host.js";

export interface ListedClient {
  readonly id: string;
  readonly member: string;
  readonly address: string;
  readonly protocol: string;
  readonly user: string;
  readonly certificate?: { readonly name: string; readonly expires: string };
  readonly ageMs: number;
  readonly calls: number;
  readonly callsPerSecond: number;
  readonly watches: number;
  readonly leases: number;
  readonly behind?: { readonly range: string; readonly revisions: number; readonly isStuck: boolean };
}

export async function listed(flags: readonly string[], options: RunOptions = {}) {
  const { out, error, exitCode } = await run(["clients", "-w", "json", ...flags], {
    program: "quorate",
    ...options,
  });
  if (out.length === 0) throw new Error(error);
  const lists: { clients: ListedClient[]; missing: { member: string; reason: string }[] } = JSON.parse(
    String(out),
  );
  return { ...lists, error, exitCode };
}
