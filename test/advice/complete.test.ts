/**
 * Each text that names a command or a flag has a test that follows it (test/support/manual/advice.ts), or a reason in unfollowed.ts. If this fails
 * for a new text, write that test: reach the state, take the command from what is printed, run it, and check the promised effect.
 */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { reasons } from "../../src/core/start/reasons.js";
import { followedPhrases, literals, type Text } from "./texts.js";
import { noAdvice, unfollowed } from "./unfollowed.js";

const command =
  /\b(?:quorate|etcdctl|etcdutl) [a-z]|["'`](?:member|snapshot) [a-z]+["'`]|^member (?:add|repair) …/;
const flag = /(?<![\w-])--[a-z][a-z-]*/;
/** The other commands and the client explain their own use, and give no advice about a cluster. */
const advising = /^src\/(?!cli\/(?!top\/)|client\/)/;
/** Elsewhere, most texts that name a flag are its help, or refuse its value. */
const advisingFlags =
  /^src\/(?:cli\/top|diagnosis|core\/(?:start|self-managed|identity)|member\/self-managed)\/|backups\/plaintext/;

/** Each row counts by itself, also if it shares its advice with another one, or gets it as a value. */
const rows = Object.entries({ ...reasons.wait, ...reasons.warn, ...reasons.exit })
  .filter(([, [, advice]]) => command.test(advice) || flag.test(advice) || advice.includes("{"))
  .concat([["force_removed", reasons.exit.force_removed]])
  .map(([code, row]): Text => ({ file: `reason ${code}`, text: row.join("\n").replace(/\{\w+\}/g, "…") }));
const others = (await literals()).filter(
  ({ file, text }) =>
    !file.endsWith("start/reasons.ts") &&
    ((advising.test(file) && command.test(text)) || (advisingFlags.test(file) && flag.test(text))),
);
const texts = [...rows, ...others];
const followed = await followedPhrases();
const excused = [...Object.values(unfollowed).flat(), ...noAdvice];

function textsWith(phrase: string): readonly string[] {
  const all = [...new Set(texts.map(({ text }) => text))];
  return all.includes(phrase) ? [phrase] : all.filter((text) => text.includes(phrase));
}

test("each phrase identifies one text, so that it covers no new one", () => {
  const unclear = [...followed, ...excused].filter((phrase) => textsWith(phrase).length !== 1);
  expect(unclear.map((phrase) => [phrase, textsWith(phrase)])).toEqual([]);
});

test("each text that names a command or a flag is followed by a test, or has a reason why not", () => {
  const covered = [...followed, ...excused].flatMap(textsWith);
  const count = (all: readonly string[], text: string) => all.filter((one) => one === text).length;
  const written = texts.map(({ text }) => text);
  expect(texts.filter(({ text }) => count(covered, text) < count(written, text))).toEqual([]);
});

test("a text that a test follows needs no reason", () => {
  const covered = followed.flatMap(textsWith);
  expect(excused.filter((phrase) => covered.includes(textsWith(phrase)[0]!))).toEqual([]);
});

test("each command and flag in these texts exists", () => {
  const page = (name: string) =>
    readFileSync(new URL(`../../docs/reference/${name}.md`, import.meta.url), "utf8");
  const reference = page("commands") + page("flags");
  const advice = texts.filter(({ text }) => !noAdvice.some((phrase) => text.includes(phrase)));
  const unknown = advice.flatMap(({ text }) => {
    const own = text.replace(/\(with the Helm chart.*?\)/g, "");
    const flags = own.match(new RegExp(flag, "g")) ?? [];
    // "--standby" is short for several flags.
    const headings = [...own.matchAll(/\b(?:quorate|etcd[cu]tl) ([a-z]+)(?: ([a-z]+))?/g)].map(
      ([, first, second]) =>
        second && reference.includes(`### ${first} `) ? `### ${first} ${second}` : `## ${first}`,
    );
    return [...flags, ...headings].filter((name) => !reference.includes(name)).map((name) => [name, text]);
  });
  expect(unknown).toEqual([]);
});
