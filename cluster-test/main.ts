/**
 * `npm run cluster-test -- [scenario] [rounds] [--from <commit>]` runs one scenario in its long form, or all of them.
 * `--from` is the version that `upgrade` and `mix` start with.
 * `npm run cluster-test -- mix [--minutes <n>] [--members 3|5] [--seed <n>]` runs a mixture of all faults. If it fails, it
 * looks for a shorter plan that fails too, for at most `--shrink-minutes`.
 * `npm run cluster-test -- mix --etcd 1` has one member of etcd, and only faults that such a cluster can have.
 * `npm run cluster-test -- mix --standby` has a standby that follows the cluster, and takes its place in the end.
 * `npm run cluster-test -- mix --self-managed` also wipes volumes, which the cluster must rebuild by itself.
 * `npm run cluster-test -- mix --faults kill,cut` chooses from these kinds of faults alone.
 * `npm run cluster-test -- mix --link-delay-ms <n>` delays all data between members by so much, in each direction.
 * `npm run cluster-test -- mix --plan <file>` runs a saved plan again.
 * `npm run cluster-test -- history <file>` shows what a run of mix has recorded, and with `--edn` as Jepsen prints it. With
 * `--into <directory>`, each register, set and workload has a file there.
 * `npm run cluster-test -- degraded [--faults slow-disk,cut-off-leader] [--seconds <n>] [--programs quorate,etcd,<commit>]` prints what
 * clients feel while a member is degraded. Variants: `--secure` (TLS and users), `--members 5`, `--one-endpoint`, `--client go|json|quorate`.
 * `npm run cluster-test -- never-worse [rounds] [--seed <n>] [--faults cut,killed-leader] [--seconds <n>] [--link-delay-ms <n>]` compares
 * what clients lose with quorate, without its mitigation, and with etcd. Variants: `--login passwords|certificates`, `--programs <commit or path>`.
 * `npm run cluster-test -- container [--memory-mib <n>] [--faults tiny-keys,leases] [--programs quorate,etcd,<commit>]` fills a member in a cgroup.
 * `npm run cluster-test -- overload [--loads put,txn+small,all] [--times 2,5] [--seconds <n>] [--programs quorate,etcd,release,<commit or path>]`
 * floods a cluster. Variants: `--hosts <n>`, `--cpu-percent <n>`, `--link-delay-ms <n>`, `--beside <program>`, `--server-flags=<flags>`,
 * `--logs <directory>`, `--plot <file>`, `--short`.
 * `npm run cluster-test -- admission [rounds] [--seed <n>] [--programs release,etcd]` runs drawn loads with and without admission control.
 * With `--plant <bug>`, the members have a bug (planted/bugs.ts), which the scenario should find.
 * `npm run cluster-test -- planted-bugs [--bugs <name>,<name>]` shows that mix finds such bugs.
 * `npm run cluster-test -- list` lists the scenarios.
 */
import { parseArgs } from "node:util";
import { requireOurBinary, type ServerBinary } from "../test/support/processes/server-binary.js";
import { printHelpIfAsked } from "../test/support/script-help.js";
import { exitWith } from "../test/support/verdict.js";
import { printHistory } from "./reports/print-history.js";
import { scenarios } from "./scenarios/all.js";
import { overloadOptions } from "./scenarios/overload/options.js";
import { serverBugs } from "./scenarios/planted/bugs.js";
import { buildPlanted } from "./scenarios/planted/build.js";
import { runAll } from "./scenarios/run-all.js";
import type { Scenario } from "./scenarios/scenario.js";

printHelpIfAsked(import.meta.url);
const { positionals, values } = parseArgs({
  args: process.argv.slice(2).filter((word) => word !== "--"),
  options: {
    from: { type: "string" },
    minutes: { type: "string" },
    members: { type: "string" },
    etcd: { type: "string" },
    standby: { type: "boolean", default: false },
    "self-managed": { type: "boolean", default: false },
    seed: { type: "string" },
    faults: { type: "string" },
    "link-delay-ms": { type: "string" },
    seconds: { type: "string" },
    programs: { type: "string" },
    "memory-mib": { type: "string" },
    client: { type: "string" },
    login: { type: "string" },
    secure: { type: "boolean", default: false },
    "one-endpoint": { type: "boolean", default: false },
    bugs: { type: "string" },
    plan: { type: "string" },
    "shrink-minutes": { type: "string" },
    plant: { type: "string" },
    edn: { type: "boolean", default: false },
    into: { type: "string" },
    ...overloadOptions,
  },
  allowPositionals: true,
});
const [wanted = "all", argument] = positionals;
// The exit handler of test/support/processes/child-process.ts kills the members. It does not run if a signal ends this process.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(1));

if (wanted === "list") {
  for (const { name, about } of scenarios) console.log(`${name.padEnd(24)}${about}`);
} else if (wanted === "history") {
  if (argument === undefined) throw new Error("history needs the file that a run of mix has printed");
  await printHistory(argument, { edn: values.edn, into: values.into });
} else {
  const list = chosen(wanted);
  const choices = {
    rounds: positive("the number of rounds", argument),
    from: values.from,
    minutes: positive("--minutes", values.minutes),
    members: positive("--members", values.members),
    etcd: positive("--etcd", values.etcd),
    standby: values.standby,
    selfManaged: values["self-managed"],
    seed: positive("--seed", values.seed),
    faults: values.faults?.split(","),
    linkDelayMs: positive("--link-delay-ms", values["link-delay-ms"]),
    seconds: positive("--seconds", values.seconds),
    programs: values.programs?.split(","),
    memoryMib: positive("--memory-mib", values["memory-mib"]),
    client: values.client,
    login: values.login,
    secure: values.secure,
    oneEndpoint: values["one-endpoint"],
    bugs: values.bugs?.split(","),
    overload: values,
    plan: values.plan,
    shrinkMinutes:
      values["shrink-minutes"] === "0" ? 0 : positive("--shrink-minutes", values["shrink-minutes"]),
  };
  await exitWith(withServer(values.plant, (binary) => runAll(list, { binary, ...choices }, console.log)));
}

async function withServer<Result>(
  bug: string | undefined,
  use: (binary: ServerBinary) => Promise<Result>,
): Promise<Result> {
  const released = requireOurBinary();
  if (bug === undefined) return use(released);
  const known = serverBugs.find((name) => name === bug);
  if (known === undefined) throw new Error(`no bug ${bug}; known are ${serverBugs.join(", ")}`);
  await using planted = await buildPlanted(released);
  return await use(await planted.server(known));
}

function positive(what: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const number = Number(text);
  if (Number.isSafeInteger(number) && number > 0) return number;
  throw new Error(`${what} must be a positive integer, not ${text}`);
}

function chosen(name: string): readonly Scenario[] {
  if (name === "all") return scenarios;
  const found = scenarios.filter((scenario) => scenario.name === name);
  if (found.length === 0) {
    throw new Error(`no scenario ${name}; known are all, ${scenarios.map((known) => known.name).join(", ")}`);
  }
  return found;
}
