/** Signals that Node.js treats in another way than a server or a command line program should. */

/** Set by bin/note-hangup if the parent process ignores SIGHUP, as `nohup` does. */
export const ignoresHangup = (): boolean => process.env.QUORATE_IGNORES_HANGUP !== undefined;

/** A process calls this first. */
export function settleSignals(): void {
  // Without a listener, Node.js opens its debugger at 127.0.0.1:9229, where every local user could run code in this process.
  process.on("SIGUSR1", () => {});
  if (ignoresHangup()) process.on("SIGHUP", () => {});
}
