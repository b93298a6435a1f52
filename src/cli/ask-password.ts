/** Reads names and passwords: from an argument, from the terminal without showing them, or from a pipe. */

import { argumentBytes, exactText } from "../base/text/argument-bytes.js";
import { badArguments, CliExit, ExitCode } from "./failure.js";
import type { CliHost } from "./host.js";

const endOfInput = 0x04;
const interrupt = 0x03;
const backspaces: readonly number[] = [0x08, 0x7f];
const carriageReturn = 0x0d;
const lineFeed = 0x0a;
const lineEnds: readonly number[] = [lineFeed, carriageReturn, endOfInput];

/** Returns one line without the spaces around it, which etcdctl removes too. Errors: CliExit at Ctrl-C. */
export async function askPassword(host: CliHost, prompt: string): Promise<string> {
  host.error(prompt);
  host.showTyping(false);
  const typed: number[] = [];
  try {
    for await (const bytes of host.stdin.text()) {
      for (const [at, byte] of bytes.entries()) {
        if (byte === interrupt) throw new CliExit(ExitCode.Error);
        if (lineEnds.includes(byte)) {
          const isPair = byte === carriageReturn && bytes[at + 1] === lineFeed;
          host.stdin.giveBack(bytes.subarray(at + (isPair ? 2 : 1)));
          return textOf(typed);
        }
        if (backspaces.includes(byte)) removeCharacter(typed);
        else typed.push(byte);
      }
    }
    return textOf(typed);
  } finally {
    host.showTyping(true);
    host.error("\n");
  }
}

/** Removes the last character, which has several bytes in UTF-8 if it is not in ASCII. */
function removeCharacter(typed: number[]): void {
  const last = [...exactText(Buffer.from(typed.slice(-4)))].at(-1) ?? "";
  typed.length -= argumentBytes(last).length;
}

function textOf(typed: readonly number[]): string {
  return exactText(Buffer.from(typed)).trim();
}

/**
 * Returns the new password of a user. Asks for it twice, or takes the first word of standard input if
 * `isInteractive` is false. Errors: CliFailure if the answers differ or are empty.
 */
export async function newPassword(host: CliHost, user: string, isInteractive: boolean): Promise<string> {
  if (!isInteractive) return givenPassword(await firstWord(host));
  const password = await askPassword(host, `Password of ${user}: `);
  if (password === "") throw badArguments("empty password");
  const again = await askPassword(host, `Type password of ${user} again for confirmation: `);
  if (password !== again) throw badArguments("given passwords are different");
  return password;
}

/** Checks a new password from a script. Refuses the empty one, which an unset variable gives and anybody could log in with. Errors: CliFailure. */
export function givenPassword(password: string): string {
  if (password === "")
    throw badArguments(
      "empty password. Give one, or add a user who has only a certificate with --no-password",
    );
  return password;
}

async function firstWord({ stdin }: CliHost): Promise<string> {
  const parts: Uint8Array[] = [];
  for await (const part of stdin.text()) {
    parts.push(part);
    if (part.includes(lineFeed)) break;
  }
  const bytes = Buffer.concat(parts);
  // Each character is one byte here. \s would also find bytes of letters such as à.
  const [start, word] = /^[ \t]*([^ \t\n\v\f\r]*)/.exec(bytes.toString("latin1"))!;
  stdin.giveBack(bytes.subarray(start.length + 1));
  return exactText(Buffer.from(word!, "latin1"));
}
