/**
 * The whole product as one function of its globals and of `require`. So each simulated process has its own instance of every module, and
 * reaches files, sockets, time and chance only through what it is given.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { build, type Plugin } from "esbuild";

/** Replaces the first match of `from` in a file below src/. `to` gets a condition that is true in a run with this bug. */
export interface Edit {
  readonly file: string;
  readonly from: RegExp;
  readonly to: (isPlanted: string) => string;
}

type EditsByBug = Readonly<Record<string, readonly Edit[]>>;

/** As `plantedBug`, it turns a process into one that neither sends, stores nor checks watermarks, like release 0.7.0. */
export const lastRelease = "last-release";

/** Makes `statement` the first one of a function or a method. */
export function beginning(file: string, name: string, statement: string): Edit {
  const head = new RegExp(`(?:function|private|private async|\\n ) ${name}\\(.*?\\{\\n`, "s");
  return { file, from: head, to: (isPlanted) => `$&if (${isPlanted}) ${statement};\n` };
}

export const withoutWatermarks = [
  beginning("core/identity/lineage.ts", "noteWatermark", "return"),
  beginning("core/identity/lineage.ts", "watermarkOf", "return undefined"),
  beginning("core/identity/watermarks.ts", "check", "return undefined"),
  beginning("core/identity/watermarks.ts", "read", "return"),
  beginning("member/cluster/watermark-reports.ts", "keepsItsEntries", "return false"),
];

/** Returns a CommonJS module, whose global `plantedBug` turns on one of `bugs`. Rejects if an edit no longer matches. */
export async function bundleProduct(bugs: EditsByBug): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [join(import.meta.dirname, "entry.ts")],
    bundle: true,
    write: false,
    platform: "node",
    format: "cjs",
    target: "node26",
    // A dynamic import of a module of Node.js would bypass `require`.
    supported: { "dynamic-import": false },
    external: ["level"],
    define: { "import.meta.filename": '"/quorate.js"' },
    logLevel: "error",
    plugins: [editing({ ...bugs, [lastRelease]: withoutWatermarks })],
  });
  return outputFiles[0]!.text;
}

function editing(bugs: EditsByBug): Plugin {
  const edited = new Map<string, string>();
  const edits = Object.entries(bugs).flatMap(([bug, edits]) => edits.map((edit) => ({ ...edit, bug })));
  for (const { bug, file, from, to } of edits) {
    const path = join(import.meta.dirname, "../../../../src", file);
    const text = edited.get(path) ?? readFileSync(path, "utf8");
    edited.set(path, text.replace(from, to(`(plantedBug === "${bug}")`)));
    if (edited.get(path) === text) throw new Error(`cannot plant ${bug}: src/${file} no longer has ${from}`);
  }
  return {
    name: "planted bug",
    setup: (bundler) =>
      bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const contents = edited.get(path);
        return contents === undefined ? undefined : { contents, loader: "ts" };
      }),
  };
}
