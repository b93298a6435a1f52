/**
 * Flushes the connections at the end of each turn of the event loop, with one write for each. Code that is about to
 * run for long can call `flushNow` to send the output before.
 */

interface TurnFlushable {
  flush(): void;
}

/** Taken before a test can replace it: with the fake timers of jest, no call would be sent. */
const { nextTick } = process;

let waiting: TurnFlushable[] = [];

/** Schedules a flush of `connection` at the end of this turn. Must not be called again before that flush. */
export function flushAtEndOfTurn(connection: TurnFlushable): void {
  if (waiting.push(connection) === 1) nextTick(flushNow);
}

/** Flushes everything now that waits for the end of this turn. */
export function flushNow(): void {
  while (waiting.length > 0) {
    const due = waiting;
    waiting = [];
    for (const connection of due) connection.flush();
  }
}
