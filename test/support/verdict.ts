/** The exit status of a check that ran, but could tell neither that its claim holds (0) nor that it fails (1). */
export const undecidedStatus = 3;

/** Sets the exit status. If a wait never ends and nothing else runs, vite-node exits by itself, and that must not count as a pass. */
export async function exitWith(status: Promise<number>): Promise<void> {
  process.exitCode = 1;
  process.exitCode = await status;
}
