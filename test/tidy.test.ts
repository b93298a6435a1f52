/**
 * The rules of the house as a test: which layer may import which, what the pure layers must not touch, how long a
 * file may grow. A rule that is broken here would otherwise be found by a reviewer, late.
 */
import { existsSync, readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { dirname, join, relative, resolve } from "node:path";
import { describe, expect, test } from "vitest";
import { projectFiles } from "./support/project-files.js";

const root = resolve(import.meta.dirname, "..");

/** A layer imports only layers above it in this list (ARCHITECTURE.md, "Layers"). */
const layers = [
  "base",
  "memory",
  "loop",
  "gen",
  "tls",
  "http2",
  "core",
  "member",
  "storage",
  "net",
  "fleet",
  "client",
  "diagnosis",
  "server",
  "extensions",
  "embedded",
  "cli",
];

/** The port has only types, so the simulator decides what memory these layers get. */
const beyondMemoryPort = "src/memory/(?!port\\.js)";
/** These layers get their event loop through the port. Clients and their fair order need none. */
const beyondLoopPort = "src/loop/(?!(?:port|client|fair-queue|figures)\\.js)";

/** Folders that must also not see some of those above them. */
const forbidden: Readonly<Record<string, readonly string[]>> = {
  "src/base/": ["src/gen/", "src/base/runtime/"],
  "src/tls/": ["src/gen/"],
  "src/http2/": ["src/gen/"],
  "src/core/": [beyondMemoryPort, beyondLoopPort],
  "src/member/": [beyondMemoryPort, beyondLoopPort],
  "src/storage/": [beyondMemoryPort],
  "src/core/raft/": ["src/gen/", "src/base/etcd/", "src/core/(?!raft/)"],
  "src/core/lease/": ["src/core/(?!lease/)"],
  "src/core/auth/": ["src/core/(?!auth/)"],
  "src/core/membership/": ["src/core/(?!membership/)"],
  "src/core/mvcc/": ["src/core/(?!mvcc/)"],
  "src/extensions/proxy/": ["src/(?:core|member|storage)/"],
  "src/fleet/": ["src/(?!base/|fleet/)"],
  "src/client/": ["src/(?:core|member|storage|net)/"],
  "src/server/": ["src/diagnosis/"],
  "src/net/api/": ["src/net/(?!api/)"],
  "src/net/peer/": ["src/net/(?!peer/)"],
  "src/net/etcd-peer/": ["src/net/api/"],
};

/** Extensions are optional: beside the commands, only these lists know them. */
const knowExtensions = ["src/server/extensions.ts", "src/server/programs.ts"];

/** Only these may import `base/runtime`. */
const runtimeUsers = [
  "src/base/runtime/",
  "src/memory/",
  "src/server/",
  "src/http2/",
  "src/cli/",
  "src/extensions/backups/storage/thread/backup-worker.ts",
];

/** Node.js and V8 do not document these. They stand in `runtime` alone, so that a new version of Node.js breaks one layer. */
const undocumented: readonly (readonly [what: string, pattern: RegExp])[] = [
  ["a V8 flag changed at run time", /\bsetFlagsFromString\b|\brunInNewContext\b/],
  ["a private field of a Node.js object", /\w\._[a-z]|\b_handle\b|\bprocess\.binding\b/],
  ["a constructor option that the types do not declare", /\bmanualStart\b/],
  ["an event that Node.js emits itself", /\.emit\("listening"/],
  ["a hidden method of Buffer", /\b(?:latin1|utf8|ascii|hex)(?:Slice|Write)\b/],
];

/** `base` imports no layer, and its strings are in every hot path. */
const undocumentedInBase: Readonly<Record<string, string>> = {
  "src/base/bytes.ts": "a hidden method of Buffer",
};

/** Here, a duration is never taken from the date. */
const steadyFolders = [
  "src/loop/",
  "src/http2/",
  "src/core/",
  "src/member/",
  "src/storage/",
  "src/net/",
  "src/client/",
  "src/extensions/backups/storage/",
];

/** Only these rename files or directories, each for its reason. All others write with `storage/replace-file.ts`. */
const renamers: Readonly<Record<string, string>> = {
  "src/base/rotated-files.ts": "gives a full log another name",
  "src/storage/directory.ts": "renames durably, for all",
  "src/storage/replace-file.ts": "renames durably, for callers that cannot wait",
};

const pureFolders = ["src/core/", "src/loop/client.ts", "src/loop/fair-queue.ts", "src/fleet/rules/"];
/** Interfaces of disk, network and clock. They have no code, but their methods return promises. */
const interfaces = "src/core/ports/";

const impure: readonly (readonly [what: string, pattern: RegExp])[] = [
  ["a clock", /\bDate\b|\bperformance\b|\bhrtime\b/],
  ["an unseeded random number", /Math\.random|\bcrypto\b/],
  ["a promise", /\bawait\b|\basync\b|\bPromise\b/],
  ["a timer", /\bset(Timeout|Interval|Immediate)\b|\bqueueMicrotask\b/],
  ["Node.js", /from "node:|\bprocess\.|\bBuffer\./],
];

/** Lines; a file about one thing rarely needs more. Longer ones have a place in `longFiles`. */
const fileLinesMax = 400;
/**
 * These have one idea that a split would scatter: a reader would need all parts at once. The list shows which files grow. Above
 * `longFileLinesMax`, a second idea is in there.
 */
const longFiles: readonly string[] = [];
const longFileLinesMax = 600;
/** Files and folders in one folder. The largest of etcd-io/raft, TigerBeetle, rqlite and undici has so many. */
const folderEntriesMax = 40;

function read(file: string): string {
  return readFileSync(join(root, file), "utf8");
}

/** The source without comments and string contents: words in prose break no rule. */
function code(file: string): string {
  return read(file)
    .replace(/\/\*[\s\S]*?\*\//g, "")
    .replace(/(^|\s)\/\/.*$/gm, "");
}

function layerOf(file: string): string {
  return file.split("/")[1] ?? "";
}

function importsOf(file: string): string[] {
  // A line with a single quote has the text of another program.
  const own = code(file).replace(/^.*'.*$/gm, "");
  const found = [...own.matchAll(/(?:from|import)\s*\(?\s*"(\.[^"]+)"/g)].map((match) => match[1]!);
  return found.map((path) => relative(root, resolve(root, dirname(file), path)));
}

const sources = projectFiles("src/*.ts").filter((file) => !file.startsWith("src/gen/"));

describe("layers", () => {
  test("every folder of src is a known layer", () => {
    const unknown = sources.filter((file) => file.split("/").length > 2 && !layers.includes(layerOf(file)));
    expect(unknown).toEqual([]);
  });

  test("a layer imports only layers above it", () => {
    const broken: string[] = [];
    for (const file of sources) {
      const hidden = Object.entries(forbidden)
        .filter(([folder]) => file.startsWith(folder))
        .flatMap(([, patterns]) => patterns.map((pattern) => new RegExp(`^${pattern}`)));
      for (const imported of importsOf(file)) {
        const isBelow = layers.indexOf(layerOf(imported)) > layers.indexOf(layerOf(file));
        const isExtension = layerOf(imported) === "extensions" && knowExtensions.includes(file);
        if ((isBelow && !isExtension) || hidden.some((pattern) => pattern.test(imported)))
          broken.push(`${file} imports ${imported}`);
      }
    }
    expect(broken).toEqual([]);
  });

  test("imports between the top folders go one way, and only tests import tests", () => {
    // What each may import beside itself.
    const allowed: Readonly<Record<string, RegExp>> = {
      "src/": /^$/,
      "dashboard/src/": /^src\/(?!cli\/|server\/|member\/)/,
      "test/support/": /^(?:src|build)\//,
      "cluster-test/": /^(?:src|test\/support)\//,
      "bench/": /^(?:src|test\/support)\//,
    };
    const broken = Object.entries(allowed).flatMap(([folder, others]) =>
      projectFiles(`${folder}*.ts`, `${folder}*.tsx`, `${folder}*.mjs`).flatMap((file) =>
        importsOf(file)
          .filter((imported) => !imported.startsWith(folder) && !others.test(imported))
          .map((imported) => `${file} imports ${imported}`),
      ),
    );
    expect(broken).toEqual([]);
  });

  test("only the files on the list know an extension by name, and only the standby knows another", () => {
    const extensionOf = (file: string): string | undefined => /^src\/extensions\/([^/]+)/.exec(file)?.[1];
    // A standby can follow its primary's backups.
    const known = (file: string) => [
      undefined,
      extensionOf(file),
      extensionOf(file) === "standby" ? "backups" : undefined,
    ];
    const knowing = sources.filter(
      (file) =>
        layers.indexOf(layerOf(file)) <= layers.indexOf("extensions") &&
        importsOf(file).some((imported) => !known(file).includes(extensionOf(imported))),
    );
    expect(knowing).toEqual(knowExtensions);
  });

  test("the store knows timelines by one interface, and few of their files name the standby", () => {
    const below = sources.filter((file) =>
      /^src\/(?:core\/(?!timelines\/)|member\/|storage\/|net\/)/.test(file),
    );
    const knowRoles = below.filter((file) =>
      importsOf(file).some((imported) =>
        /^src\/core\/timelines\/(?:state|role|role-changes)\.js$/.test(imported),
      ),
    );
    // One builds the state, and one passes it on to the standby. All others have core/timelines/contract.ts.
    expect(knowRoles).toEqual(["src/core/member/replicated-state.ts", "src/member/contract.ts"]);
    expect(below.filter((file) => /\.standby\b/.test(code(file)))).toEqual([
      "src/core/member/replicated-state.ts",
      "src/member/access/local-access.ts",
    ]);
    // The others have it in a comment, or in the name of a log entry, a bucket or a status, which is stored or sent.
    expect(below.filter((file) => /standby/i.test(read(file))).length).toBeLessThanOrEqual(21);
  });

  test("only the runtime layer uses what Node.js and V8 do not document", () => {
    const broken: string[] = [];
    for (const file of sources) {
      const imports = importsOf(file).some((imported) => imported.startsWith("src/base/runtime/"));
      if (imports && !runtimeUsers.some((folder) => file.startsWith(folder)))
        broken.push(`${file} imports runtime`);
      if (file.startsWith("src/base/runtime/")) continue;
      const text = code(file);
      for (const [what, pattern] of undocumented)
        if (pattern.test(text) && undocumentedInBase[file] !== what) broken.push(`${file} uses ${what}`);
    }
    expect(broken).toEqual([]);
  });

  test("memory is built in one place, and only entry points take it from there", () => {
    const builder = "src/server/process/process-memory.ts";
    const builds = /\bnew (?:Memory|MemoryBudget|BufferPool)\(|(?<!function )\bhearAllocations\(/;
    expect(sources.filter((file) => builds.test(code(file)))).toEqual(["src/memory/memory.ts", builder]);
    const entryPoints =
      /^src\/(?:cli\/|extensions\/proxy\/|server\/(?:run-server|embed|data-dir\/closed-store)\.ts)/;
    const takers = sources.filter((file) => /\bmemoryOfProcess\b/.test(code(file)));
    expect(takers.filter((file) => !entryPoints.test(file))).toEqual([builder]);
  });

  test("one file reads the CPU time and the counters of the event loop", () => {
    const reads = /\bcpuUsage\b|\bnodeTiming\b|\beventLoopUtilization\b|\bschedstat\b/;
    expect(sources.filter((file) => reads.test(code(file)))).toEqual(["src/loop/process-loop.ts"]);
  });

  test("all long work pauses through the owner of the event loop", () => {
    const using = (pattern: RegExp): string[] =>
      sources.filter((file) => !file.startsWith("src/loop/") && pattern.test(code(file)));
    expect(using(/\bnextTurn\b|\bscheduler\.(?:yield|wait)\b/)).toEqual(["src/base/async/next-turn.ts"]);
    // Each of these defers one action to the end of a turn, or counts turns. None divides work.
    expect(using(/\bsetImmediate\b/)).toEqual(
      [
        "base/async/next-turn.ts",
        "cli/program-guard.ts",
        "client/etcd3/watch.ts",
        "embedded/cluster-time.ts",
        "http2/connection/connection.ts",
        "http2/connection/read-turns.ts",
        "http2/fair-timer.ts",
        "http2/grpc/grpc-unary-call.ts",
        "http2/http/http1-requests.ts",
        "http2/tls/last-flight.ts",
        "member/driver.ts",
        "member/leases/renewal-batches.ts",
        "member/raft-output.ts",
        "member/watches.ts",
        "net/api/auth/hash-queue.ts",
        "server/log/log-writer.ts",
        "storage/leveldb/reads/file-reads.ts",
        "storage/leveldb/reads/replaced-pairs.ts",
      ].map((file) => `src/${file}`),
    );
  });

  test("only the table of known clients tells clients apart", () => {
    const signs = /user-?agent|client-api-version|quorate-redirect/i;
    expect(sources.filter((file) => signs.test(code(file)))).toEqual([
      "src/base/etcd/known-clients.ts",
      // These decide nothing: HPACK's static table, a metric, and the metadata of a forwarded call.
      "src/http2/hpack/hpack-table.ts",
      "src/net/api/client-versions.ts",
      "src/net/api/routing/relay.ts",
    ]);
  });

  test("only one file knows the LevelDB package, and none another gRPC library", () => {
    const importers = (name: string): string[] =>
      sources.filter((file) => new RegExp(`(from|import\\()\\s*"${name}"`).test(code(file)));
    expect(importers("level")).toEqual(["src/storage/leveldb/level/level-store.ts"]);
    expect(importers("classic-level")).toEqual([]);
    expect(importers("@grpc/grpc-js")).toEqual([]);
  });

  test("each property test is awaited, because it could not fail otherwise", () => {
    expect(projectFiles("test/*.ts").filter((file) => /(?<!await )\bfc\.assert\(/.test(read(file)))).toEqual(
      [],
    );
  });

  test("programs that Node.js runs as they are have only types to strip, and import each file by its own name", () => {
    const runner = ["run", "stranger", "generated-current"].map((name) => `test/runner/${name}.ts`);
    const reached = new Set(
      projectFiles("build/*.ts", "packaging/*.ts", "proto/*.ts", "examples/*.ts", ...runner),
    );
    for (const file of reached) {
      const imports = stripTypeScriptTypes(read(file)).matchAll(/(?:from|^import) "(\.[^"]+)";$/gm);
      for (const [, path] of imports) reached.add(join(dirname(file), path!));
    }
    expect(reached).toContain("test/runner/times.ts");
  });

  test("programs that vite-node runs import nothing of vitest, which refuses to load there", () => {
    const scripts: Readonly<Record<string, string>> = JSON.parse(read("package.json")).scripts;
    const programs = Object.values(scripts).flatMap(
      (script) => /vite-node -c \S+ (\S+)/.exec(script)?.[1] ?? [],
    );
    expect(programs).toContain("cluster-test/main.ts");
    const reached = new Set(programs);
    for (const file of reached)
      for (const imported of importsOf(file)) {
        const source = imported.replace(/\.js$/, ".ts");
        if (existsSync(join(root, source))) reached.add(source);
      }
    expect([...reached].filter((file) => /from "vitest"/.test(code(file)))).toEqual([]);
  });
});

/**
 * A bound that load, a client or an operator can reach stands in `base/limits.ts`, with its reason. `http2`, the client and the extensions
 * work without a member, so they have a `limits.ts` each. Any other constant is a detail of its own layer.
 */
describe("limits", () => {
  const ownLimits = /^src\/(?:fleet|http2|client|extensions\/[^/]+)\//;
  const identifiers = new Map(
    sources.map((file) => [file, new Set(code(file).match(/\w+/g) ?? [])] as const),
  );
  const users = (name: string, definedIn: string): string[] =>
    sources.filter((file) => file !== definedIn && identifiers.get(file)!.has(name));

  test("stand in one file for the member, and in one for each layer that works without it", () => {
    const files = sources.filter((file) => file.endsWith("/limits.ts"));
    expect(files.filter((file) => !ownLimits.test(file))).toEqual(["src/base/limits.ts"]);
  });

  test("are used where they belong", () => {
    const misplaced: string[] = [];
    for (const file of sources.filter((each) => each.endsWith("/limits.ts"))) {
      for (const [, name = ""] of code(file).matchAll(/^ {2}(\w+): /gm)) {
        const needed = users(name, file).some(
          (user) => file !== "src/base/limits.ts" || !ownLimits.test(user),
        );
        if (!needed) misplaced.push(`${name} in ${file}`);
      }
    }
    expect(misplaced).toEqual([]);
  });

  test("outside of these files are known to one layer only", () => {
    const isFar = (name: string, user: string, file: string): boolean =>
      layerOf(user) !== layerOf(file) && new RegExp(`^import [^;]*\\b${name}\\b`, "m").test(code(user));
    const shared = sources
      .filter((file) => !file.endsWith("/limits.ts"))
      .flatMap((file) =>
        [...code(file).matchAll(/^export const (\w+(?:Max|Min)) =/gm)]
          .filter(([, name = ""]) => users(name, file).some((user) => isFar(name, user, file)))
          .map(([, name]) => `${name} in ${file}`),
      );
    expect(shared).toEqual([]);
  });
});

describe("purity", () => {
  test("the pure layers have no clock, no chance, no promise, no Node.js", () => {
    const pureFiles = sources.filter(
      (name) => pureFolders.some((folder) => name.startsWith(folder)) && !name.startsWith(interfaces),
    );
    const broken: string[] = [];
    for (const file of pureFiles) {
      const text = code(file).replace(/"(?:[^"\\\n]|\\.)*"/g, (literal) =>
        literal.startsWith('"node:') ? literal : '""',
      );
      for (const [what, pattern] of impure) if (pattern.test(text)) broken.push(`${file} touches ${what}`);
    }
    expect(broken).toEqual([]);
  });
});

describe("TLS", () => {
  const filesWith = (pattern: RegExp): string[] => sources.filter((file) => pattern.test(code(file)));

  test("only the code that verifies a chain reads a certificate or a verdict from a socket", () => {
    expect(filesWith(/\bgetPeer\w*Certificate\b|\.authorized\b|\bauthorizationError\b/)).toEqual([
      "src/http2/tls/client-tls.ts",
      "src/http2/tls/refused-chain.ts",
      "src/http2/tls/server-tls.ts",
    ]);
    expect(filesWith(/(?<!function )\b(?:verifyAgain|recordVerifiedCertificate)\(/)).toEqual([
      "src/http2/tls/client-tls.ts",
      "src/http2/tls/server-tls.ts",
    ]);
  });

  test("all listeners share one handshake, and all secure contexts one function, which forbids renegotiation", () => {
    expect(filesWith(/\bnew (?:tls\.)?TLSSocket\b|from "(?:node:)?http[s2]"/)).toEqual([
      "src/http2/tls/server-tls.ts",
    ]);
    expect(
      filesWith(/\btls\.(?:createServer|Server)\b|[{ ](?:createServer|Server)\b[^;]*"node:tls"/),
    ).toEqual([]);
    expect(filesWith(/\bcreateSecureContext\b/)).toEqual(["src/http2/tls/tls-context.ts"]);
  });
});

describe("time", () => {
  test("durations are measured with a clock that nobody sets: after a step back, a client would wait for hours", () => {
    const dated = sources.filter(
      (file) =>
        steadyFolders.some((folder) => file.startsWith(folder)) &&
        /\bDate\.now\b|\bnew Date\(\)/.test(code(file)),
    );
    expect(dated).toEqual([]);
  });

  test("timers come from base/timers.ts: above 24 days, one of Node.js fires at once, and again and again", () => {
    const others = sources.filter((file) => {
      const text = code(file);
      const [, own = ""] = /import \{([^}]*)\} from "[./]*(?:base\/)?timers\.js"/.exec(text) ?? [];
      const used = [...text.matchAll(/(?<![.\w])set(?:Timeout|Interval)(?=\()/g)].map(([name]) => name);
      const ofNode = /(?:from |\()"(?:node:)?timers|\bglobalThis\.set[TI]/;
      return ofNode.test(text) || used.some((name) => !own.includes(name));
    });
    // The loop's only timer has a millisecond, and must not be a fake one.
    expect(others).toEqual(["src/base/timers.ts", "src/loop/process-loop.ts"]);
  });
});

describe("files", () => {
  test("no source file is longer than a file about one thing should be", () => {
    const longerThan = (linesMax: number): readonly string[] =>
      sources.filter((file) => read(file).split("\n").length > linesMax);
    expect(longerThan(fileLinesMax)).toEqual(longFiles);
    expect(longerThan(longFileLinesMax)).toEqual([]);
  });

  test("the listing of each folder fits a screen", () => {
    const entries = new Map<string, Set<string>>();
    for (const file of projectFiles())
      for (let path = file; path !== "."; path = dirname(path))
        entries.set(dirname(path), (entries.get(dirname(path)) ?? new Set<string>()).add(path));
    expect([...entries].filter(([, { size }]) => size > folderEntriesMax).map(([path]) => path)).toEqual([]);
  });

  test("a file that must last is written in one way, which syncs all that a power failure could undo", () => {
    const renames = /\brenameSync\b|\b(?:fs|promises)\.rename\b|import [^;]*\brename\b[^;]* from "node:fs/;
    const found = sources.filter((file) => renames.test(code(file)));
    expect(found).toEqual(Object.keys(renamers));
  });

  test("nothing is left loose: no unfinished marks, no silenced compiler, no test that is switched off", () => {
    const marks = new RegExp(
      `\\b(${["TO", "FIX", "XX"].map((start, at) => start + ["DO", "ME", "X"][at]).join("|")})\\b`,
    );
    const silenced = new RegExp(`@ts-${"ignore"}|@ts-${"nocheck"}|\\bas any\\b`);
    const broken: string[] = [];
    for (const file of projectFiles("src/*.ts", "test/*.ts", "cluster-test/*.ts", "bench/*.ts")) {
      if (file.startsWith("src/gen/")) continue;
      const text = read(file);
      if (marks.test(text)) broken.push(`${file} has an unfinished mark`);
      if (silenced.test(code(file))) broken.push(`${file} silences the compiler`);
      if (/\b(test|it|describe)\.only\(/.test(text)) broken.push(`${file} runs one test alone`);
    }
    expect(broken).toEqual([]);
  });

  test("no test has a time limit of its own: other work on the machine could break it", () => {
    const ownLimits = [
      /\bvi\.wait(?:For|Until)\(/,
      /\btimeout: [\d_]+,?\s*\}, (?:async )?\(/,
      /^\}, [\d_]+\);/m,
    ];
    const tests = projectFiles("test/*.test.ts");
    // `expect.poll` and vitest.config.ts have a long one for all.
    expect(tests.filter((file) => ownLimits.some((limit) => limit.test(read(file))))).toEqual([]);
  });

  test("a test that replaces a module, the timers or a variable asks for modules of its own", () => {
    const replacing = projectFiles("test/*.test.ts").filter((file) =>
      /\bvi\.(?:mock|useFakeTimers|stubEnv)\(/.test(code(file)),
    );
    expect(replacing.filter((file) => importsOf(file)[0] !== "test/support/vitest/own-modules.js")).toEqual(
      [],
    );
  });

  test("no path of one machine stands in the tree", () => {
    const machinePath = new RegExp(["/work(?![\\w-])", "/root/", "/home/[a-z]"].join("|"));
    const broken = projectFiles("*.ts", "*.md", "*.json", "*.sh", "*.go", "*.py", "*.yaml", ".ci/*", "bin/*")
      .filter((file) => file !== "package-lock.json" && file !== "test/tidy.test.ts")
      .filter((file) => machinePath.test(read(file)));
    expect(broken).toEqual([]);
  });

  test("each file that a comment or a document names exists", () => {
    const files = projectFiles();
    // "member/ports.ts" and "ports.ts" both name src/member/ports.ts.
    const names = new Set(
      files.flatMap((file) => file.split("/").map((_, from, parts) => parts.slice(from).join("/"))),
    );
    const named =
      /(?<![\w./<>*$=-])(?:\.\.?\/)*((?:[\w@-][\w.@-]*\/)*[\w-][\w.-]*\.(?:tsx?|mjs|md))(?![\w/*-])/g;
    const broken: string[] = [];
    for (const file of files) {
      const isProse = /\.(?:md|proto|sh)$|^(?:bin|\.ci)\//.test(file);
      if ((!isProse && !/\.(?:tsx?|mjs)$/.test(file)) || file.startsWith("src/gen/")) continue;
      const text = read(file);
      const prose = isProse ? text : (text.match(/\/\*[\s\S]*?\*\/|(?:^|\s)\/\/.*$/gm) ?? []).join("\n");
      for (const [, name] of prose.matchAll(named))
        if (!names.has(name!)) broken.push(`${file} names ${name}, which does not exist`);
    }
    expect(broken).toEqual([]);
  });

  test("links in documents lead to files and headings that exist", () => {
    const headings = (file: string): string[] =>
      [...read(file).matchAll(/^#+ (.*)$/gm)].map(([, title]) =>
        title!
          .toLowerCase()
          .replace(/[^\w\s-]/g, "")
          .replaceAll(" ", "-"),
      );
    const broken: string[] = [];
    for (const file of projectFiles("*.md")) {
      for (const [, link] of read(file).matchAll(/\]\((?!https?:)([^)\s]+)\)/g)) {
        const [path = "", heading] = link!.split("#");
        const target = path === "" ? file : join(dirname(file), path);
        const exists = existsSync(join(root, target));
        if (!exists || (heading !== undefined && !headings(target).includes(heading)))
          broken.push(`${file}: ${link}`);
      }
    }
    expect(broken).toEqual([]);
  });

  test("the documents that a newcomer needs are there", () => {
    const files = projectFiles();
    for (const needed of [
      "README.md",
      "ARCHITECTURE.md",
      "CHANGELOG.md",
      "CONTRIBUTING.md",
      ".ci/run",
      "package-lock.json",
      "docs/internals/dependencies.md",
      "docs/internals/known-bugs.md",
    ]) {
      expect(files).toContain(needed);
    }
  });
});

describe("docs/internals/known-bugs.md", () => {
  const introduction = `# Known bugs

Each of these bugs once lost data, gave a wrong answer or let an attacker in, in etcd or a similar system. A test here would
find it in quorate. A version in brackets is the first release of etcd with the fix.

This page is made from the tests: above each of them stands a comment with the words "Known bug".
`;

  /** A test for a bug of the past has such a comment above it. */
  const comment = /^ *\/\/ Known bug \((\w+)\): (.+)\.$/gm;
  const bugs = projectFiles("test/*.test.ts").flatMap((file) =>
    [...read(file).matchAll(comment)].map(([, topic, bug]) => ({ file, topic, bug })),
  );

  test("lists the known bugs with their tests; run this file with -u to write it", async () => {
    const topics = ["durability", "consensus", "watches", "leases", "members", "access", "network"];
    expect(bugs.filter(({ topic }) => !topics.includes(topic!))).toEqual([]);
    const tables = topics.map((topic) => {
      const rows = bugs
        .filter((bug) => bug.topic === topic)
        .map(({ bug, file }) => `| ${bug} | \`${file}\` |`);
      const title = topic[0]!.toUpperCase() + topic.slice(1);
      return ["", `## ${title}`, "", "| bug | test here |", "|---|---|", ...rows, ""].join("\n");
    });
    await expect(introduction + tables.join("")).toMatchFileSnapshot("../docs/internals/known-bugs.md");
  });
});
