/** What the commands of `quorate setup` print: what to copy where, what to keep safe, and how to connect. */

import { shell } from "../../base/text/printed-text.js";
import { dayOf } from "../../diagnosis/certificate-problems.js";
import { type AppUse, serviceOf } from "./app-grants.js";
import type { AppRights } from "./app-rights.js";
import { expiryMs } from "./certificates.js";
import type { Draft } from "./draft.js";
import { hasFleetLock, zincatiFile, zincatiFolder } from "./fleet-lock.js";
import { rootPair } from "./layout.js";
import { endpointsOf, folderOf, type Host, hostText, type Plan, portOffsets, urlOf, userOf } from "./plan.js";
import { passwordFile } from "./secrets.js";

/** A heading and its indented lines; nothing without lines. */
export function section(heading: string, lines: readonly string[]): string {
  return lines.length === 0 ? "" : `\n${heading}\n${lines.map((line) => `  ${line}\n`).join("")}`;
}

/** Unpacks a folder from standard input where no copy of its keys stays, and installs it. */
const installFromInput = 'cd "$(mktemp -dp /run)" && trap "rm -rf $PWD" EXIT && tar x && sh install';

export function installSteps(draft: Draft, hosts: readonly Host[], after = ""): readonly string[] {
  return hosts.map((host) => {
    const from = draft.pathOf(folderOf(host)).replace(/^-/, "./-");
    return shell`tar -cC ${from} . | ssh root@${host.address} ${installFromInput + after}`;
  });
}

export function setupCommand(draft: Draft, plan: Plan, words: string): string {
  if (plan.isCompose) return `docker compose run --rm setup ${words}`;
  return `quorate setup ${words}${["cluster", "."].includes(draft.directory) ? "" : shell` --dir=${draft.directory}`}`;
}

export function clusterSteps(draft: Draft, plan: Plan): string {
  const start = plan.isCompose
    ? section("Start the members:", [
        shell`cd ${draft.directory} && docker compose up -d --wait`,
        "docker compose run --rm quorate why",
      ])
    : section("Install the package and the folders on the hosts, and start the members:", [
        setupCommand(draft, plan, "apply --package quorate_*.deb"),
      ]) +
      section(
        "Or do that yourself. Install the package on each host, and then its folder:",
        installSteps(draft, plan.hosts),
      ) +
      section("Check the cluster:", [shell`source ${draft.pathOf("admin.env")} && quorate why`]);
  const dashboard = plan.isCompose ? "on a port that you publish" : `at ${endpointsOf(plan)[0]}/dashboard/`;
  return (
    start +
    section("Give an application access:", [setupCommand(draft, plan, "app NAME")]) +
    zincatiSteps(draft, plan) +
    section(`The dashboard is ${dashboard}. Your browser needs:`, [
      `${draft.pathOf("ca.crt")}, as a CA`,
      `${draft.pathOf(rootPair)}.p12, as your certificate; its password is in root.p12-password`,
      `the password in ${draft.pathOf(passwordFile)}, to log in as root`,
    ]) +
    section(`The certificates expire on ${dayOf(expiryMs(draft, rootPair))}. Before that, run:`, [
      setupCommand(draft, plan, "renew"),
    ]) +
    section("Keep a copy of the directory in a safe place, and give nobody else these files:", [
      "ca.key, peer-ca.key, root-password, admin/, hosts/: each gives access to all data",
      ...(plan.backups === undefined ? [] : ["backup-key.txt: without it, nobody can read the backups"]),
    ])
  );
}

/** Nothing while FleetLock is closed. */
export function zincatiSteps(draft: Draft, plan: Plan): string {
  if (!hasFleetLock(draft)) return "";
  const [{ address, port: first }] = plan.hosts as [Host];
  const port = first + portOffsets.fleetLock;
  const network = plan.isCompose
    ? `Publish port ${port} of ${address} in compose.yaml, and let the machines resolve the name ${address} to this host.`
    : `Zincati calls ${address}. Open its port ${port} to the machines.`;
  return section(`${network} Give each machine:`, [
    `${draft.pathOf(zincatiFile)}, for /etc/zincati/config.d/. It has the secret`,
    `${draft.pathOf(`${zincatiFolder}/ca.crt`)}, for /etc/pki/ca-trust/source/anchors/`,
    "and run there: update-ca-trust && systemctl restart zincati",
  ]);
}

export function appSteps(draft: Draft, plan: Plan, name: string, { use, hasMore }: AppRights): string {
  const { prefixes, reads, registers, resolves, reboots } = use;
  const quoted = (prefix: string): string => JSON.stringify(prefix);
  const services = new Set([...prefixes.flatMap((prefix) => serviceOf(prefix) ?? []), ...registers]);
  const rights = [
    ...prefixes.map(
      (prefix) => `read and write the keys, locks and elections that begin with ${quoted(prefix)}`,
    ),
    ...reads.map((prefix) => `read the keys that begin with ${quoted(prefix)}`),
    ...[...services].map((service) => `register and resolve the service ${service}`),
    ...resolves.map(
      (service) =>
        `resolve the service ${service}, and so read all keys that begin with ${quoted(`${service}/`)}`,
    ),
    ...(reboots ? ["drain any machine, and take and free its reboot slot"] : []),
    ...(hasMore ? [`do what it could before, which "quorate role get ${name}" lists`] : []),
  ];
  const folder = draft.pathOf(`apps/${name}`).replace(/^-/, "./-");
  const trials = trialsOf(use)
    .slice(0, 1)
    .map((trial) => {
      const line = `${shell`. ${folder}/client.env`} && quorate ${trial.replace(/ -- (?!'?-)/, " ")}`;
      return plan.isCompose ? shell`docker compose run --rm --entrypoint sh setup -c ${line}` : `(${line})`;
    });
  return (
    section(`The user ${userOf(plan, name)} may:`, rights) +
    (services.size > 0 || hasMore
      ? ""
      : "To let it register a service, repeat the command with --registers=SERVICE added.\n") +
    folderSteps(draft, plan, name) +
    section("Try it:", trials)
  );
}

function trialsOf({ prefixes, reads, registers, resolves, reboots }: AppUse): readonly string[] {
  return [
    ...prefixes.map((prefix) => shell`put -- ${`${prefix}greeting`} hello`),
    ...[...registers, ...resolves].map((service) => shell`service list -- ${service}`),
    ...reads.map((prefix) => shell`get --prefix --keys-only -- ${prefix}`),
    ...(reboots ? ["reboot status"] : []),
  ];
}

export function folderSteps(draft: Draft, plan: Plan, name: string): string {
  const [folder, isForJson] = [draft.pathOf(`apps/${name}`), plan.jsonApps.includes(name)];
  return (
    section(
      `Give the application the folder ${folder}. It connects without a password, by gRPC${isForJson ? " or JSON" : ""}:`,
      [
        `endpoints    ${endpointsOf(plan).join()}`,
        "CA           ca.crt",
        `certificate  client.crt, which expires on ${dayOf(expiryMs(draft, `apps/${name}/client`))}`,
        "key          client.key",
      ],
    ) +
    (isForJson
      ? "Give this certificate to no HTTP proxy, whose clients would all act as this user.\n"
      : "If it calls by JSON, as Patroni and curl do, repeat the command with --json added.\n")
  );
}

/** `changed`: the files that the renewal has written. */
export function renewalSteps(draft: Draft, plan: Plan, changed: readonly string[]): string {
  // The folders have copies of the CAs' certificates.
  const issued = changed.filter((path) => path.endsWith(".crt") && !/\/(?:peer-)?ca\.crt$/.test(path));
  const dates = issued.map(
    (path) => `${dayOf(expiryMs(draft, path.replace(/\.crt$/, "")))}  ${draft.pathOf(path)}`,
  );
  // These steps do not depend on the changes, because the run before may have been interrupted.
  const apps = draft.list("apps").map((name) => draft.pathOf(`apps/${name}`));
  return (
    (section("The keys are the same, and the new certificates expire on:", dates).trimStart() ||
      "The certificates are less than a day old, so they stay. --force renews them anyway.\n") +
    (plan.isCompose
      ? "\nThe members reload their certificates without a restart.\n"
      : section("Install them on the hosts. The members reload their certificates without a restart:", [
          setupCommand(draft, plan, "apply"),
        ]) + section("Or do that yourself:", installSteps(draft, plan.hosts))) +
    (changed.some((path) => path.endsWith("/settings.env"))
      ? `\nThe members' settings have changed too, which takes effect when they are ${plan.isCompose ? "recreated" : "restarted"}, one at a time.\n`
      : "") +
    section("Give each application client.crt and ca.crt from its folder, and let it reload them:", apps) +
    (issued.includes("ca.crt") ? zincatiSteps(draft, plan) : "") +
    section("For the dashboard, import into your browser again:", [
      ...(issued.includes("ca.crt") ? [draft.pathOf("ca.crt")] : []),
      `${draft.pathOf(rootPair)}.p12`,
    ])
  );
}

/** The next steps for a new host that the cluster now expects. */
export function newHostSteps(draft: Draft, plan: Plan, added: Host): string {
  const others = plan.hosts.filter(({ name }) => name !== added.name);
  return (
    `The cluster expects ${added.name} at ${urlOf(added, "peer")}.\n` +
    section("This command takes all further steps:", [setupCommand(draft, plan, "apply")]) +
    section(
      "Or take them yourself. Install the package on that host, and then its folder:",
      installSteps(draft, [added]),
    ) +
    section(`Repeat this until the last column of ${added.name} is "false", so that it votes:`, [
      shell`source ${draft.pathOf("admin.env")} && quorate member list`,
    ]) +
    section("Then revoke the certificates of the former hosts:", revokeHostSteps(draft, plan)) +
    section(
      "Then give the other members the new list of members, one at a time:",
      installSteps(draft, others, " && systemctl restart quorate"),
    ) +
    section("Give applications the new endpoints:", [endpointsOf(plan).join()])
  );
}

export function revokeHostSteps(draft: Draft, plan: Plan): readonly string[] {
  // A leaving host may share its name with a new one.
  return plan.leaving.map((host) => setupCommand(draft, plan, shell`remove-host --revoke ${hostText(host)}`));
}

export function sizeSteps({ hosts }: Plan): string {
  if (hosts.length % 2 === 1)
    return section("Finally, without apply, record the new size:", [`quorate member scale ${hosts.length}`]);
  return `\n${hosts.length} members tolerate no more failures than ${hosts.length - 1}, so add another host.\n`;
}
