/** `top` in a terminal: draws the screen in place, and follows the keys. */

import { pause } from "../../base/timers.js";
import type { TopView } from "../../diagnosis/load-cluster.js";
import { untilAborted } from "../command.js";
import { failureText } from "../failure.js";
import type { CliHost, TerminalScreen } from "../host.js";
import { keysIn } from "./keys.js";
import { paint, widthOf } from "./lines.js";
import { firstState, press, screenOf, type TopState, withNewView } from "./screen.js";

/** The second look comes soon, because rates need two. */
const firstPauseMs = 1_000;

/** The shortest pause between the end of one poll and the next. */
const pauseMsMin = 100;

/** Control sequences of xterm, which all terminals of today know. */
const sequences = {
  /** The other screen, without a cursor and without lines that wrap. The first screen keeps what it has. */
  enter: "\x1b[?1049h\x1b[?25l\x1b[?7l",
  leave: "\x1b[?7h\x1b[?25h\x1b[?1049l",
  home: "\x1b[H",
  endLine: "\x1b[K",
  clearBelow: "\x1b[J",
} as const;

/** Runs until a key or `interrupted` ends it. */
export async function showTop(
  host: CliHost,
  screen: TerminalScreen,
  options: {
    readonly intervalMs: number;
    readonly look: (signal: AbortSignal) => Promise<TopView>;
    readonly interrupted: AbortSignal;
  },
): Promise<void> {
  const quit = new AbortController();
  const over = AbortSignal.any([quit.signal, options.interrupted]);
  const hasColour = (host.environment.NO_COLOR ?? "") === "";
  let state: TopState = firstState;
  const draw = (): void => {
    if (over.aborted) return;
    const { columns: width } = screen;
    const lines = screenOf(state, screen).map((line) => {
      // In a full line, the cursor stands on the last character.
      const end = widthOf(line) < width ? sequences.endLine : "";
      return paint(line, { width, hasColour }) + end;
    });
    const text = lines.join("\r\n");
    host.out(`${sequences.home}${text}${sequences.clearBelow}`);
  };
  const change = (next: TopState): void => {
    state = next;
    draw();
  };
  const enter = (): void => {
    if (host.inputIsTerminal) host.showTyping(false);
    host.out(sequences.enter);
    draw();
  };
  const leave = (): void => {
    host.out(sequences.leave);
    if (host.inputIsTerminal) host.showTyping(true);
  };
  const onKey = (key: string): void => {
    if (key === "suspend") {
      leave();
      host.suspend(enter);
      return;
    }
    const next = press(state, key);
    if (next === "quit") quit.abort();
    else change(next);
  };

  const stopResizes = screen.onResize(draw);
  enter();
  try {
    if (host.inputIsTerminal) readKeys(host, onKey, over).catch((error: unknown) => quit.abort(error));
    await Promise.race([lookAgain(options, over, { state: () => state, change }), untilAborted(over)]);
  } finally {
    stopResizes();
    leave();
  }
}

async function readKeys(host: CliHost, onKey: (key: string) => void, over: AbortSignal): Promise<void> {
  for await (const bytes of host.stdin)
    for (const key of keysIn(bytes)) {
      if (over.aborted) return;
      onKey(key);
    }
}

async function lookAgain(
  {
    intervalMs,
    look,
  }: { readonly intervalMs: number; readonly look: (signal: AbortSignal) => Promise<TopView> },
  over: AbortSignal,
  { state, change }: { readonly state: () => TopState; readonly change: (next: TopState) => void },
): Promise<void> {
  for (let pauseMs = Math.min(firstPauseMs, intervalMs); !over.aborted; pauseMs = intervalMs) {
    const startedMs = performance.now();
    if (!state().isPaused) {
      try {
        const view = await look(over);
        change(withNewView(state(), view));
      } catch (error) {
        change({ ...state(), failure: failureText(error) });
      }
    }
    // Members that do not answer take a part of the interval.
    const leftMs = Math.max(pauseMsMin, pauseMs - (performance.now() - startedMs));
    await pause(leftMs, over);
  }
}
