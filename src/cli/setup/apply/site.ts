/** The directory, the hosts and the cluster of one run: it looks at them, and carries out steps. It decides nothing. */
import { escapeControls } from "../../../base/text/printed-text.js";
import type { QuorateClient } from "../../../client/index.js";
import type { CommandContext } from "../../command.js";
import { CliFailure, ExitCode, failureText } from "../../failure.js";
import { adoptApps, replaceUsers } from "../app-users.js";
import { addLearner, connectAsRoot } from "../as-root.js";
import { continueRotation, setRootPassword } from "../continue-rotation.js";
import { saveHosts } from "../directory.js";
import type { Draft } from "../draft.js";
import { filesOf, historyFile, historyOf, packageFile, recordVersion, type Version } from "../history.js";
import { folderOf, type Host, memberAt, type Plan, portOffsets, revokedUsersOf, urlOf } from "../plan.js";
import { rotationsFolder } from "../rotation.js";
import { backupKeyFile } from "../secrets.js";
import type { Verb } from "./agent-script.js";
import { homeCopiesIn, hostStateOf } from "./host-report.js";
import { HostError, type Inputs } from "./session.js";
import { asHostError, type Sessions } from "./sessions.js";
import type { ClusterStep, HostState, HostStep, Seen, Wanted } from "./state.js";

export class Site {
  wanted: Wanted;
  /** By address. */
  readonly homeCopies = new Map<string, readonly string[]>();

  /** `draft` has all that follows from `plan`. This adds the version to its history, and saves nothing. */
  constructor(
    private readonly context: CommandContext,
    private readonly draft: Draft,
    public plan: Plan,
    private readonly sessions: Sessions,
  ) {
    this.wanted = this.readWanted(recordVersion(draft, plan));
  }

  async look(): Promise<Seen> {
    const { hosts, leaving } = this.plan;
    const states = await Promise.all(
      [...hosts, ...leaving].map(async (host) => [host, await this.lookAt(host)] as const),
    );
    const generation = this.wanted.generation;
    const ready = states.filter(
      ([, state]) => state.kind === "seen" && state.isReady && state.generation === generation,
    );
    return {
      hosts: new Map(states.map(([{ address }, state]) => [address, state])),
      cluster: await this.lookAtCluster(ready.map(([host]) => host)),
    };
  }

  /** `journal`: what the host's journal records. Errors: HostError. */
  async onHost(step: HostStep, journal: string): Promise<void> {
    const { draft, wanted } = this;
    const folder = folderOf(step.host);
    const files = (names: readonly string[]): Inputs =>
      Object.fromEntries(names.map((name) => [`files/${name}`, draft.read(`${folder}/${name}`).bytes]));
    const run = async (verb: Verb, inputs: Inputs = {}): Promise<void> => {
      await this.request(step.host, verb, {
        ...inputs,
        journal: `version ${wanted.history.at(-1)!.slice(0, 12)}: ${journal}`,
      });
    };
    if (step.kind === "claim") return run("claim", files([historyFile]));
    if (step.kind === "retire") return run("retire");
    if (step.kind === "set aside") return run("set_aside", step.withFiles ? { "with-files": "" } : {});
    if (step.kind === "reload") return run("reload", files(["install", ...step.files]));
    const all = {
      ...files(draft.filesIn(folder)),
      ...(step.withPackage && { package: draft.read(packageFile).bytes }),
    };
    return step.kind === "restore"
      ? run("restore", { ...all, ...this.restoreInputs(step.host) })
      : run("start", all);
  }

  /** Errors: CliFailure, QuorateClientError. */
  async onCluster(step: ClusterStep): Promise<void> {
    const next = await this.withClient(this.plan.hosts, (client) => this.change(client, step));
    if (next === undefined) return;
    this.plan = next;
    this.wanted = this.readWanted(await saveHosts(this.context, this.draft, next, { keepsLeaving: true }));
  }

  /** The last lines of a member's log, or why they cannot be read. */
  logOf(host: Host): Promise<string> {
    return this.request(host, "log").then(
      (text) => escapeControls(text.trim(), "\n"),
      (error) => `its journal cannot be read: ${asHostError(error).message}`,
    );
  }

  async withClient<Result>(
    hosts: readonly Host[],
    work: (client: QuorateClient) => Promise<Result>,
  ): Promise<Result> {
    const endpoints = hosts.map((host) => urlOf(host, "client"));
    const client = connectAsRoot(this.draft, this.plan, {
      endpoints,
      callMs: this.context.flags.durationMs("command-timeout"),
    });
    try {
      return await work(client);
    } finally {
      await client.close();
    }
  }

  private readWanted({ packageDigest: digest }: Version): Wanted {
    const { draft, plan } = this;
    const { flags } = this.context;
    const mayBootstrap = plan.isNew || flags.bool("bootstrap");
    return {
      hosts: plan.hosts.map((host) => ({ ...host, files: filesOf(draft, host) })),
      leaving: plan.leaving,
      history: historyOf(draft),
      generation: plan.generations.at(-1) ?? "",
      origin: plan.restore !== undefined ? "restore" : mayBootstrap ? "bootstrap" : "none",
      isNew: plan.isNew,
      package: digest === undefined ? undefined : { digest, isNamed: flags.changed("package") },
      rotation: plan.rotation,
      dropsOldCa: flags.bool("now") ? "now" : flags.bool("drop-old-ca") ? "if unused" : "not yet",
      revokedUsers: revokedUsersOf(plan),
      setAside: flags.strings("set-aside"),
    };
  }

  private async lookAt(host: Host): Promise<HostState> {
    const inputs = { address: host.address, port: String(host.port + portOffsets.metrics) };
    const report = await this.request(host, "observe", inputs).catch(asHostError);
    if (report instanceof HostError) {
      // The address of a former host may be somebody else's by now.
      const isUnreachable = report.isUnreachable || this.plan.leaving.includes(host);
      return { kind: isUnreachable ? "unreachable" : "refused", reason: report.message };
    }
    this.homeCopies.set(host.address, homeCopiesIn(report));
    return hostStateOf(report, this.wanted.history[0]!);
  }

  private async lookAtCluster(ready: readonly Host[]): Promise<Seen["cluster"]> {
    if (ready.length === 0) return { kind: "unreachable", reason: "no member is ready" };
    try {
      return await this.withClient(ready, async ({ cluster, maintenance, auth }) => ({
        kind: "seen",
        members: (await cluster.memberList()).members.map(({ name, peerURLs, isLearner }) => ({
          name: escapeControls(name),
          peerURLs: peerURLs.map((url) => escapeControls(url)),
          isLearner,
        })),
        size: (await maintenance.status()).membership?.size,
        users: this.wanted.revokedUsers.length === 0 ? [] : (await auth.userList()).users,
      }));
    } catch (error) {
      return { kind: "unreachable", reason: escapeControls(failureText(error)) };
    }
  }

  /** Resolves to the plan, if that changes. */
  private async change(client: QuorateClient, step: ClusterStep): Promise<Plan | undefined> {
    const { draft, plan } = this;
    const { cluster } = client;
    switch (step.kind) {
      case "add member":
        return void (await addLearner(client, step.host));
      case "remove member": {
        const member = memberAt((await cluster.memberList()).members, step.host);
        return void (member && (await cluster.memberRemove(member.ID)));
      }
      case "scale":
        return void (await cluster.memberScale(step.size));
      case "replace users":
        return void (await replaceUsers(client, plan));
      case "adopt apps":
        return adoptApps(client, draft, plan);
      case "continue rotation":
        return continueRotation(client, { draft, plan }, { isForced: this.wanted.dropsOldCa === "now" });
      case "note bootstrap":
        return { ...plan, isNew: false };
      case "note departures":
        return { ...plan, leaving: [] };
      case "end restore":
        // The backup may have a password that has leaked since.
        if (draft.has(rotationsFolder)) await setRootPassword(client, draft);
        return { ...plan, restore: undefined };
    }
  }

  /** The other hosts join this one. So all get the same state, and only one sees the key. */
  private restoreInputs(host: Host): Inputs {
    const { draft, plan } = this;
    const url = urlOf(host, "peer");
    const member = [
      `--name=${host.name}`,
      `--initial-cluster=${host.name}=${url}`,
      `--initial-advertise-peer-urls=${url}`,
    ];
    return {
      options: `${[...member, ...plan.restore!.source].join("\n")}\n`,
      ...(plan.restore!.isAssumed && { assumed: plan.restore!.source[0]! }),
      seconds: String(Math.ceil(this.context.flags.durationMs("wait") / 1_000)),
      ...(draft.has(backupKeyFile) && { key: draft.read(backupKeyFile).bytes }),
    };
  }

  private async request({ address }: Host, verb: Verb, inputs: Inputs = {}): Promise<string> {
    const session = this.sessions.get(address)!;
    if (session instanceof HostError) throw session;
    return session.request(verb, inputs);
  }
}

/** Errors: CliFailure for a file whose name the agent does not take. */
export function checkFolders(draft: Draft, { hosts }: Plan): void {
  for (const folder of hosts.map(folderOf)) {
    const odd = draft.filesIn(folder).find((name) => !/^\w[\w.-]*$/.test(name));
    if (odd !== undefined)
      throw new CliFailure(
        ExitCode.Error,
        `${escapeControls(draft.pathOf(`${folder}/${odd}`))} is not installed under that name; rename or remove it`,
      );
  }
}
