/**
 * Keeps retired phrases out of the manual, the help texts and the sources. Readers search for the field's terms
 * (docs/reference/glossary.md), and do not find a paraphrase. Help texts are checked twice: in the sources, and in the pages of
 * docs/reference that are generated from them.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";

const root = resolve(import.meta.dirname, "..");

type Retired = readonly [phrase: RegExp, instead: string];

const retiredEverywhere: readonly Retired[] = [
  [/\bfirst clusters?\b/, "primary"],
  [/\b(?:second|two|both) places?\b/, "site"],
  [/\bplanned changes?\b/, "switchover"],
  [/\bgiven-up writes\b/, "diverged writes"],
  [/\bimages? of the store\b|\bstore images?\b/, "snapshot"],
  [/\blog (?:is|was) cut\b|\bcuts? (?:of )?the log\b/, "log compaction"],
  [/\bfeature levels?\b/, "feature version"],
  [/\bprocessor(?:'s)? time\b/, "CPU time"],
  [/\bcertificate authorities\b/, "CAs, or CA bundle"],
  [/(?<![/"])\blog-ins?\b/, "login"],
  [/\bmend(?:s|ed)?\b/, "fix"],
  [/\bpure rooms?\b/, "layer"],
  [/\bobstacles?\b/, "reason"],
  [/\banew\b/, "again"],
  [/\bfounders?\b/, "initial member"],
  [/\bacquaintances?\b/, "known peers"],
];

/** In the sources, these are also identifiers, parts of messages that clients match, or ordinary words. */
const retiredInDocuments: readonly Retired[] = [
  [/\bthe way back\b/, "failback, or rollback"],
  [/\bhand-overs?\b/, "switchover, or leadership transfer"],
  [/\b(?:a|the|its) rivals?\b/, "other primary, or split brain"],
  [/\btakes? (?:no |the )?writes\b/, "accepts writes"],
  [/\bgo(?:es)? on\b|\bwent on\b/, "continues, or resumes"],
  [/\bprocessors?\b/, "CPU"],
  [/\ban extra\b(?! \w)|\bextras\b(?!\/)/, "extension"],
];

/** Texts that keep a retired phrase: the magic bytes of a format. */
const kept = ["quorate store image"];

/** Returns a line for each retired phrase in `text`, also for one that a line break splits. */
function findRetired(text: string, retired: readonly Retired[]): readonly string[] {
  const joined = text.replace(/\s*\n\s*(?:\*|\/\/)?\s*/g, " ").toLowerCase();
  const prose = kept.reduce((rest, phrase) => rest.replaceAll(phrase, ""), joined);
  return retired.flatMap(([phrase, instead]) => {
    const found = phrase.exec(prose);
    return found === null ? [] : [`"${found[0]}": write ${instead}`];
  });
}

function filesIn(folder: string, name: RegExp): readonly string[] {
  return readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
    .filter((file) => name.test(file))
    .map((file) => join(folder, file));
}

function read(file: string): string {
  return readFileSync(join(root, file), "utf8");
}

test("a retired phrase is found in any case, and across the lines of a comment", () => {
  const comment = "/**\n * Asks the First\n * cluster.\n */";
  expect(findRetired(comment, retiredEverywhere)).toEqual(['"first cluster": write primary']);
});

test("the documents use the field's terms", () => {
  const documents = [
    "README.md",
    "ARCHITECTURE.md",
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "SECURITY.md",
    "packaging/chart/README.md",
    ...["docs", "src", "cluster-test"].flatMap((folder) => filesIn(folder, /\.md$/)),
  ];
  const retired = [...retiredEverywhere, ...retiredInDocuments];
  const found = documents.flatMap((file) => {
    // Code spans hold public names, which stay.
    const text = read(file).replace(/`[^`\n]+`/g, "``");
    return findRetired(text, retired).map((line) => `${file}: ${line}`);
  });
  expect(found).toEqual([]);
});

test("help texts, messages and comments use the field's terms", () => {
  const sources = ["src", "dashboard/src", "proto"].flatMap((folder) =>
    filesIn(folder, /\.(?:tsx?|md|proto)$/),
  );
  const found = sources.flatMap((file) =>
    findRetired(read(file), retiredEverywhere).map((line) => `${file}: ${line}`),
  );
  expect(found).toEqual([]);
});

/**
 * Returns the opening of each doc comment whose first sentence is a bare phrase, such as "For the log." After a comma or a colon, a main
 * clause may follow, so "Without a leader, calls wait." passes.
 */
function findBarePhrases(text: string): readonly string[] {
  const openings = [...text.matchAll(/\/\*\*[\s*]+([^\n]*)/g)].map(([, line]) => line!);
  const phrase = /^(?:Of|For|By|In|From|With|Without|At(?! most| least)|To|As|Whether) [^,:]*?[.;](?: |$)/;
  return openings.filter((line) => phrase.test(line));
}

test("a doc comment names its subject", () => {
  expect(findBarePhrases("/** Of the log. */\n/** Without a leader, calls wait. */")).toEqual([
    "Of the log. */",
  ]);
  const sources = ["src", "dashboard/src"].flatMap((folder) => filesIn(folder, /\.tsx?$/));
  const found = sources.flatMap((file) => findBarePhrases(read(file)).map((line) => `${file}: ${line}`));
  expect(found).toEqual([]);
});
