/**
 * The jobs of the command line and the offline tools: ours against etcdctl and etcdutl. For a command that etcd lacks, a Go program makes
 * the calls that a user would write by hand (go/commands.go).
 */
import { strict as assert } from "node:assert";
import { statSync } from "node:fs";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { condaProgram } from "../../test/support/tools/conda.js";
import { toolOf } from "../harness/servers.js";
import { countKeys, textOf } from "./client-jobs.js";
import { type Job, on, type Run, storePrefix } from "./job.js";
import { type GoFlags, goArguments, goProgram, outputOf, putKeys, timeCommand } from "./programs.js";

type Line = readonly string[];

/** Any release but the one that made the build. */
const otherNode = "nodejs=26.8.2";
/** All keys of the Go program's puts have a number of nine digits. */
const storedKey = `${storePrefix}000000007`;
const repeated = { count: 4 };

function accessFlags({ cluster }: Run): Line {
  const { tls } = cluster.processes;
  const files = tls ? [`--cacert=${tls.ca}`, `--cert=${tls.client.cert}`, `--key=${tls.client.key}`] : [];
  return [`--endpoints=${cluster.endpoints[0]}`, "--command-timeout=60s", ...files];
}

async function etcdctl(run: Run, ...args: Line): Promise<Line> {
  return [await toolOf(run.cluster, "etcdctl"), ...accessFlags(run), ...args];
}

/** Our command, or else `other`. */
function quorateOr(run: Run, args: Line, other: Line): Line {
  const { binary } = run.cluster;
  return binary.ours ? [join(dirname(binary.path), "quorate"), ...args, ...accessFlags(run)] : other;
}

async function byHand(run: Run, job: string, flags: GoFlags, ...args: Line): Promise<Line> {
  return [await goProgram(), ...goArguments(run, job, flags), ...args];
}

/** Times a command, whose output must have `text` at least `times` times, and at least `bytesMin` bytes. */
async function printing(run: Run, line: Line, text: string, times = 1, bytesMin = 0): Promise<number> {
  const ms = await timeCommand(run, line);
  const output = await readFile(outputOf(run));
  let found = 0;
  for (let at = output.indexOf(text); at >= 0; at = output.indexOf(text, at + 1)) found++;
  assert(found >= times, `the output has "${text}" ${found} times, and not ${times}`);
  assert(output.length >= bytesMin, `the output has only ${output.length} bytes`);
  return ms;
}

/** Times a command, after which `prefix` must have `keys` keys. */
async function leaving(run: Run, line: Line, prefix: string, keys: number): Promise<number> {
  const ms = await timeCommand(run, line);
  assert.equal(await countKeys(run, prefix), keys);
  return ms;
}

const small =
  (text: string, ...args: Line) =>
  async (run: Run) =>
    printing(run, await etcdctl(run, ...args), text);
const getOne = small(storedKey, "get", storedKey);

async function underOtherNode(line: Line): Promise<Line> {
  return ["env", `PATH=${dirname(await condaProgram("node", otherNode))}:${process.env.PATH}`, ...line];
}

/** `mark` is printed once for each key. */
function list(mark: string, ...flags: Line): Job["run"] {
  return async (run) => {
    const bytes = flags.includes("--keys-only") ? 0 : run.keys * run.bytes;
    return printing(run, await etcdctl(run, "get", "--prefix", storePrefix, ...flags), mark, run.keys, bytes);
  };
}

async function deletePrefix(run: Run): Promise<number> {
  await putKeys(run, run.keys);
  return leaving(run, await etcdctl(run, "del", "--prefix", run.prefix), run.prefix, 0);
}

async function exportKeys(run: Run): Promise<number> {
  const line = quorateOr(
    run,
    ["export", storePrefix],
    await etcdctl(run, "get", "--prefix", storePrefix, "-w=json"),
  );
  return printing(run, line, '"key"', run.keys, run.keys * run.bytes);
}

async function importKeys(run: Run): Promise<number> {
  const { prefix, keys, bytes } = run;
  const file = join(run.directory, "keys.jsonl");
  const pairs = Array.from({ length: keys }, (_, at) => ({ key: `${prefix}${at}`, value: textOf(bytes) }));
  await writeFile(file, pairs.map((pair) => `${JSON.stringify(pair)}\n`).join(""));
  const line = quorateOr(run, ["import", file, "--read-as=text"], await byHand(run, "import", {}, file));
  return leaving(run, line, prefix, keys);
}

async function historyOfKey(run: Run): Promise<number> {
  await using client = run.cluster.processes.connect();
  const key = `${run.prefix}config`;
  for (let version = 0; version < run.keys; version++) await client.put(key, textOf(run.bytes));
  const line = quorateOr(run, ["history", key, "--limit=0"], await byHand(run, "history", { prefix: key }));
  return await printing(run, line, key, run.keys);
}

async function historyOfPrefix(run: Run): Promise<number> {
  const other = await byHand(run, "changes", { prefix: storePrefix });
  const line = quorateOr(run, ["history", "--prefix", storePrefix, "--limit=0"], other);
  return printing(run, line, storePrefix, run.keys);
}

async function undo(run: Run): Promise<number> {
  await putKeys(run, run.keys);
  await using client = run.cluster.processes.connect();
  const { revision } = (await client.kv.delete(run.prefix, { prefix: true })).header!;
  const line = quorateOr(run, ["undo", String(revision), "--yes"], await byHand(run, "undo", { revision }));
  return await leaving(run, line, run.prefix, run.keys);
}

async function rename(run: Run): Promise<number> {
  await putKeys(run, run.keys);
  const target = `renamed/${run.prefix}`;
  const line = quorateOr(run, ["rename", run.prefix, target], await byHand(run, "rename", {}, target));
  return leaving(run, line, target, run.keys);
}

async function size(run: Run): Promise<number> {
  const line = quorateOr(run, ["size", storePrefix], await byHand(run, "size", { prefix: storePrefix }));
  return printing(run, line, storePrefix);
}

const snapshotOf = ({ directory }: Run): string => join(directory, "snapshot.db");

async function save(run: Run): Promise<number> {
  const ms = await timeCommand(run, await etcdctl(run, "snapshot", "save", snapshotOf(run)));
  assert(statSync(snapshotOf(run)).size >= run.keys * run.bytes, "the snapshot is too small");
  return ms;
}

async function etcdutl(run: Run, command: string, ...flags: Line): Promise<Line> {
  await save({ ...run, count: 1 });
  return [await toolOf(run.cluster, "etcdutl"), "snapshot", command, snapshotOf(run), ...flags];
}

async function status(run: Run): Promise<number> {
  const ms = await timeCommand(run, await etcdutl(run, "status", "-w=json"));
  const { totalKey } = JSON.parse(await readFile(outputOf(run), "utf8")) as { totalKey: number };
  assert(totalKey >= run.keys, `the snapshot has ${totalKey} keys`);
  return ms;
}

async function restore(run: Run): Promise<number> {
  const restored = join(run.directory, "restored");
  const ms = await timeCommand(run, await etcdutl(run, "restore", `--data-dir=${restored}`));
  const files = await readdir(restored, { recursive: true });
  const bytes = files.reduce((sum, file) => sum + statSync(join(restored, file)).size, 0);
  assert(bytes >= run.keys * run.bytes, `the data directory has only ${bytes} bytes`);
  return ms;
}

/** The same job on the small and on the large store, with the time of one command. */
function onEachStore(id: string, title: string, run: Job["run"]): readonly Job[] {
  return (["small", "large"] as const).map((stage) => on(stage, `${id}-${stage}`, title, run));
}

const bareNode = ["node", "-e", "0"];
const withFloor = (job: Job): Job => ({ floor: (run) => timeCommand(run, bareNode), ...job });

export const commandJobs: readonly Job[] = [
  on("one", "cli-get", "`get`", getOne, repeated),
  {
    ...on(
      "one",
      "cli-get-other-node",
      "`get` with another release of Node.js",
      async (run) => printing(run, await underOtherNode(await etcdctl(run, "get", storedKey)), storedKey),
      repeated,
    ),
    floor: async (run: Run) => timeCommand(run, await underOtherNode(bareNode)),
  },
  on("three", "cli-put-3m", "`put`", small("OK", "put", "greeting", "hello"), repeated),
  on(
    "three",
    "cli-status-3m",
    "`endpoint status --cluster`",
    small("127.0.0.1", "endpoint", "status", "--cluster"),
    repeated,
  ),
  on("one", "cli-lock", "`lock` around a program", small("held", "lock", "job", "echo", "held"), repeated),
  ...onEachStore("cli-list", "`get --prefix` of {keys} keys of {bytes} B", list(storePrefix)),
  on(
    "large",
    "cli-list-json",
    "`get --prefix -w json` of {keys} keys of {bytes} B",
    list('"key"', "-w=json"),
  ),
  on(
    "large",
    "cli-list-fields",
    "`get --prefix -w fields` of {keys} keys of {bytes} B",
    list('"Key"', "-w=fields"),
  ),
  on("large", "cli-keys-only", "`get --prefix --keys-only` of {keys} keys", list(storePrefix, "--keys-only")),
  on("one", "cli-delete", "`del --prefix` of {keys} keys", deletePrefix, { keys: 5_000 }),
  ...onEachStore("cli-export", "`export` of {keys} keys of {bytes} B", exportKeys),
  on("one", "cli-import-small", "`import` of {keys} keys", importKeys, { keys: 100 }),
  on("one", "cli-import-large", "`import` of {keys} keys", importKeys, { keys: 20_000 }),
  on("one", "cli-history-small", "`history` of a key with {keys} versions", historyOfKey, { keys: 20 }),
  on("large", "cli-history-large", "`history` of {keys} changes", historyOfPrefix),
  on("one", "cli-undo-small", "`undo` of a delete of {keys} keys", undo, { keys: 10 }),
  on("one", "cli-undo-large", "`undo` of a delete of {keys} keys", undo, { keys: 5_000 }),
  on("one", "cli-rename", "`rename` of {keys} keys", rename, { keys: 5_000 }),
  on("large", "cli-size", "`size` of {keys} keys", size),
  ...onEachStore("cli-snapshot-save", "`snapshot save` of {keys} keys", save),
].map(withFloor);

export const offlineJobs: readonly Job[] = [
  ...onEachStore("offline-status", "`snapshot status` of {keys} keys", status),
  ...onEachStore("offline-restore", "`snapshot restore` of {keys} keys", restore),
].map(withFloor);
