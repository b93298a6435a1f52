/** Command line of the benchmark. */
import { randomInt } from "node:crypto";
import { parseArgs } from "node:util";
import { lastRelease } from "../test/support/releases.js";

export type LoadClient = "grpc-go" | "lean";

export interface BenchOptions {
  readonly mode:
    | "table"
    | "wide"
    | "gate"
    | "growth"
    | "profile"
    | "pauses"
    | "steps"
    | "backups"
    | "micro"
    | "docs"
    | "list"
    | "help";
  /** Interleaved runs of each row; the table shows medians. */
  readonly runs: number;
  /** Short runs and no row with a million keys: shows that everything works, not figures to publish. */
  readonly quick: boolean;
  /** Only the rows at a moderate load (suites/steady-suite.ts). */
  readonly moderate: boolean;
  /** The rows that follow a cluster into its steady state (suites/sustained-suite.ts), in place of all others. */
  readonly warm: boolean;
  /** Selects rows by their ids, or files of bench/micro by their names. */
  readonly only: RegExp;
  /** Gives the sizes of the wide table's jobs. */
  readonly seed: number;
  readonly client: LoadClient;
  /** Parent of the servers' data directories. It must be on a disk. */
  readonly directory: string;
  /** Another `bin/etcd` of quorate to measure; undefined: that of this repository. */
  readonly server: string | undefined;
  /** Measure beside this commit of the repository, or this `bin/etcd`, in place of etcd. */
  readonly against: string | undefined;
  readonly out: string | undefined;
  readonly writeDocs: boolean;
}

export const usage = `npm run bench -- [options]

The table of rows beside an etcd: the one in PATH, or that of the variable QUORATE_COMPAT_ETCD.
  --runs N           interleaved runs of each row (5; 3 with --wide; 1 with --quick or --warm); at a moderate load, a run is ten turns of half a second
  --quick            short runs, nothing with a million keys
  --only PATTERN     rows whose id matches (a regular expression); --list shows the ids
  --moderate         only the rows at a moderate load, in which the servers take turns
  --warm             in place of the other rows: the first minutes, the steady state and lists under Kubernetes' load; 17 minutes a run
  --client NAME      grpc-go, or lean (HTTP/2 with nothing around it)
  --dir DIRECTORY    where the servers keep their data while they run (the system's temporary directory)
  --server FILE      our server, where it is not bin/etcd of this tree
  --against [COMMIT] beside an older commit of this repository in place of etcd; the last release if none is named
  --against FILE     beside another build; bin/etcd shows how well two equal builds agree
  --out FILE         where the figures go as JSON (bench/results/<kind>.tmp.json)
Instead of the table:
  --wide             each feature through each interface, sorted by the ratio to etcd, with the mean; about 10 minutes; status 1 if a
                     row fails; takes --only, --runs, --against, and --quick for a tenth of each size
  --seed N           gives the sizes of --wide (random)
  --write-docs       with --wide: put its figures into bench/results/wide.json, docs/reference/performance.md and README.md;
                     alone: write the two documents again from that file
  --gate             the rows that users feel most, beside the last release or --against, in at most 30 minutes; status 1 if one is
                     slower, 3 if one is undecided; --only selects among them; --runs is the least number of pairs of clusters (3)
  --growth           how cost grows with clients, value size, keys and members
  --profile          where the CPU time of a put and of a get goes, by file
  --pauses           how late the event loop is while requests of all kinds arrive at once
  --steps            the longest turn of the event loop beside single heavy requests
  --backups          the cost of encrypted backups in MinIO, in a network namespace; --only log or snapshot
  --micro [PATTERN]  single parts, without a server
  --list             ids of all rows
`;

const runsDefault = 5;
const gateRuns = 3;
const wideRuns = 3;
const seedsCount = 1_000_000;

/** `--against` may stand without a commit. */
function withRelease(args: readonly string[]): string[] {
  return args.flatMap((arg, at) => {
    const isAlone = arg === "--against" && (args[at + 1] ?? "--").startsWith("--");
    return isAlone ? [arg, lastRelease.commit] : [arg];
  });
}

export function parseOptions(args: readonly string[], temporaryDirectory: string): BenchOptions {
  const { values, positionals } = parseArgs({
    args: withRelease(args),
    allowPositionals: true,
    options: {
      runs: { type: "string" },
      quick: { type: "boolean", default: false },
      moderate: { type: "boolean", default: false },
      warm: { type: "boolean", default: false },
      only: { type: "string" },
      client: { type: "string", default: "grpc-go" },
      dir: { type: "string", default: temporaryDirectory },
      server: { type: "string" },
      against: { type: "string" },
      out: { type: "string" },
      "write-docs": { type: "boolean", default: false },
      wide: { type: "boolean", default: false },
      seed: { type: "string" },
      gate: { type: "boolean", default: false },
      growth: { type: "boolean", default: false },
      profile: { type: "boolean", default: false },
      pauses: { type: "boolean", default: false },
      steps: { type: "boolean", default: false },
      backups: { type: "boolean", default: false },
      micro: { type: "boolean", default: false },
      list: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (positionals.length > 0 && !values.micro) throw new Error(`not understood: ${positionals.join(" ")}`);
  if (values.client !== "grpc-go" && values.client !== "lean") throw new Error(`no client ${values.client}`);
  const runs = Number(
    values.runs ??
      (values.quick || values.warm ? 1 : values.gate ? gateRuns : values.wide ? wideRuns : runsDefault),
  );
  if (!Number.isInteger(runs) || runs < 1) throw new Error(`--runs ${values.runs} is not a count`);
  const seed = Number(values.seed ?? randomInt(seedsCount));
  if (!Number.isSafeInteger(seed) || seed < 0) throw new Error(`--seed ${values.seed} is not a whole number`);
  const only = new RegExp(values.only ?? positionals[0] ?? "");
  const docsAlone = values["write-docs"] && args.length === 1;
  const isWholeTable =
    values.wide && [values.only, values.against, values.server, values.out].every((one) => one === undefined);
  if (values["write-docs"] && !docsAlone && !isWholeTable)
    throw new Error("--write-docs needs --wide, without --only, --against, --server and --out");
  const modes = (
    ["help", "list", "micro", "wide", "gate", "growth", "profile", "pauses", "steps", "backups"] as const
  ).filter((mode) => values[mode]);
  if (modes.length > 1) throw new Error(`choose one: ${modes.map((mode) => `--${mode}`).join(", ")}`);
  for (const name of ["warm", "quick"] as const)
    if (values[name] && values.gate) throw new Error(`choose one: --gate, --${name}`);
  if (values.gate && values.client === "lean") throw new Error("choose one: --gate, --client lean");
  return {
    mode: modes[0] ?? (docsAlone ? "docs" : "table"),
    runs,
    quick: values.quick,
    moderate: values.moderate,
    warm: values.warm,
    only,
    seed,
    client: values.client,
    directory: values.dir,
    server: values.server,
    against: values.against ?? (values.gate ? lastRelease.commit : undefined),
    out: values.out,
    writeDocs: values["write-docs"],
  };
}
