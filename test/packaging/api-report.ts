/** The declarations of all entry points in one text, from API Extractor. It sorts them, and omits comments and private members. */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, join } from "node:path";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { succeed } from "./project.js";

const off = { enabled: false };
const silent = { logLevel: "none", addToApiReportFile: false };
const config = {
  projectFolder: ".",
  mainEntryPointFilePath: "index.d.ts",
  compiler: {
    skipLibCheck: true,
    overrideTsconfig: { extends: join(repositoryRoot, "build/tsconfig.api.json"), include: ["index.d.ts"] },
  },
  newlineKind: "lf",
  // Programs also reach types that have no exported name.
  apiReport: { enabled: true, reportFolder: ".", includeForgottenExports: true },
  docModel: off,
  dtsRollup: off,
  tsdocMetadata: off,
  messages: {
    extractorMessageReporting: {
      default: silent,
      "ae-forgotten-export": silent,
      "ae-unresolved-link": silent,
    },
    tsdocMessageReporting: { default: silent },
  },
};

/** The report forgets `export type`, which would make the constructors of such classes public. */
function markTypes(code: string, namespace: string, values: readonly string[]): string {
  const block = new RegExp(`^declare namespace ${namespace} \\{$[^}]+`, "m");
  return code.replace(block, (list) =>
    list.replace(/(?<=^ {8})(?:\w+ as )?(\w+)/gm, (item, name) =>
      values.includes(name) ? item : `type ${item}`,
    ),
  );
}

/** Reads the last build. Each entry point becomes a namespace. `directory` is for temporary files, and has `node_modules`. */
export async function apiReport(directory: string): Promise<string> {
  const require = createRequire(join(repositoryRoot, "package.json"));
  const { exports } = require("./package.json");
  const entries = Object.keys(exports).map((name) => ({
    namespace: name === "." ? "quorate" : basename(name),
    declarations: exports[name].require.types.replace(".d.ts", ".js"),
    values: Object.keys(require(exports[name].require.default)),
  }));
  const index = entries.map(
    ({ namespace, declarations }) => `export * as ${namespace} from "${declarations}";`,
  );
  cpSync(join(repositoryRoot, "dist/types"), join(directory, "dist/types"), { recursive: true });
  writeFileSync(join(directory, "index.d.ts"), index.join("\n"));
  writeFileSync(join(directory, "package.json"), JSON.stringify({ name: "quorate" }));
  writeFileSync(join(directory, "api-extractor.json"), JSON.stringify(config));
  await succeed(directory, "node_modules/.bin/api-extractor", "run", "--local");
  const [, code] = readFileSync(join(directory, "quorate.api.md"), "utf8").split(/^```.*\n/m);
  // Without this list, a declaration file exports all that it has.
  const exported = `export { ${entries.map(({ namespace }) => namespace).join(", ")} };`;
  return entries
    .reduce((text, { namespace, values }) => markTypes(text, namespace, values), code + exported)
    .split("\n")
    .filter((line) => line !== "" && !line.trimStart().startsWith("// "))
    .map((line) => `${line}\n`)
    .join("");
}
