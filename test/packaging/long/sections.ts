/** Reads the blocks of the manual that the checks type. test/manual/typed-blocks.test.ts reads them too, without any host. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { repositoryRoot } from "../../support/processes/server-binary.js";
import { bucketAddress } from "./site.js";

export const systemdPage = "operate/systemd.md";
export const composePage = "operate/compose.md";
export const recoveryPage = "recover/recovery.md";

/** The checks take the blocks of these sections by their positions, and edit some. Each has its page, and a pattern for each block. */
export const typedSections = {
  "Set it up": [
    systemdPage,
    /^dpkg .*\nexport .*\nquorate setup cluster .*\nquorate setup apply .*\nquorate setup app app\n.* put app\/greeting hello\)\n$/,
  ],
  "Check the cluster": [systemdPage, /^cd cluster && source admin\.env/],
  "Renew the certificates": [systemdPage, /setup renew\n/],
  "Upgrade, or change a setting": [
    systemdPage,
    /--package \.\.\/quorate_\*\.deb/,
    /BACKEND_BYTES=4294967296/,
  ],
  "Change the hosts": [
    systemdPage,
    /replace-host 10\.0\.0\.2 10\.0\.0\.4\n/,
    /move-host 10\.0\.0\.2 10\.0\.0\.4\n/,
    /add-host 10\.0\.0\.4 10\.0\.0\.5\n/,
    /remove-host 10\.0\.0\.4 10\.0\.0\.5\n/,
  ],
  "Revoke an application's key": [systemdPage, /setup revoke app\n/],
  "Rotate all keys": [systemdPage, /setup rotate\nquorate setup apply\n/, /--drop-old-ca/, /apply --now/],
  "Without SSH": [systemdPage, /sh ADDRESS\/install/],
  "Revoke or rotate keys": [composePage, /setup revoke app/, /setup rotate &&/, /setup rotate --continue/],
  "All hosts are lost": [recoveryPage, /setup restore 10\.0\.0\.4 10\.0\.0\.5 10\.0\.0\.6\n/],
  "The directory is lost": [recoveryPage, /setup recover 10\.0\.0\.1 /, /--drop-old-ca/],
} as const satisfies Record<string, readonly [page: string, ...blocks: RegExp[]]>;

export type Heading = keyof typeof typedSections;

export interface Block {
  readonly script: string;
  /** The output, if the page shows it. */
  readonly shown?: string | undefined;
}

/** The sections and subsections of a page by their headings, without the introduction. */
export function sectionsOf(page: string): ReadonlyMap<string, readonly Block[]> {
  const sections = readFileSync(join(repositoryRoot, "docs", page), "utf8")
    .split(/^###? /m)
    .slice(1);
  return new Map(sections.map((text) => [text.split("\n")[0]!, blocksOf(text)]));
}

/** A table of commands stands for a block for each row, with the command that the text lets follow. */
function blocksOf(section: string): readonly Block[] {
  const next = /one of these commands, and then `(.*?)`/.exec(section)?.[1];
  if (next !== undefined)
    return [...section.matchAll(/^\| `(.*?)` \|/gm)].map(([, command]) => ({
      script: `${command}\n${next}\n`,
    }));
  return [...section.matchAll(/^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```)?/gms)].map(
    ([, script, shown]) => ({
      script: script!.replace("https://s3.example.com", `http://${bucketAddress}`),
      shown,
    }),
  );
}

/** Throws an Error if the page has no such section. */
export function blocksIn(page: string, heading: string): readonly Block[] {
  const blocks = sectionsOf(page).get(heading);
  if (blocks === undefined) throw new Error(`docs/${page} has no section "${heading}"`);
  return blocks;
}

/** The scripts of one section. Throws an Error if they are not those that the checks expect. */
export function scriptsOf(heading: Heading): readonly string[] {
  const [page, ...patterns] = typedSections[heading];
  const scripts = blocksIn(page, heading).map(({ script }) => script);
  expect(scripts, `"${heading}" in docs/${page}`).toEqual(patterns.map((one) => expect.stringMatching(one)));
  return scripts;
}
