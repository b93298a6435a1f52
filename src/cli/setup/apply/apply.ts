/** `setup apply`: looks at all hosts, takes the next step, and repeats that until they agree with the directory. */
import { readFileSync } from "node:fs";
import { escapeControls } from "../../../base/text/printed-text.js";
import { pause } from "../../../base/timers.js";
import type { CommandContext } from "../../command.js";
import { badArguments, CliFailure, ExitCode, failureText, isTemporary } from "../../failure.js";
import { oldClients } from "../continue-rotation.js";
import { readPlan, saveRecorded } from "../directory.js";
import type { Draft } from "../draft.js";
import { packageFile } from "../history.js";
import { afterApplySteps } from "../later-steps.js";
import { addFolders } from "../layout.js";
import { nameOf, planText, stepText } from "./describe.js";
import { nextStep } from "./next-step.js";
import { HostError } from "./session.js";
import { withSessions } from "./sessions.js";
import { checkFolders, Site } from "./site.js";
import type { ClusterStep, HostStep, Seen } from "./state.js";

/** Hosts send no events. */
const lookAgainMs = 300;

export async function apply(context: CommandContext, draft: Draft): Promise<void> {
  const { flags, host } = context;
  const plan = readPlan(draft);
  if (plan.isCompose)
    throw new CliFailure(
      ExitCode.Error,
      'the members of a Compose project read the directory itself; use "docker compose up"',
    );
  if (plan.rotation === undefined && flags.bool("now"))
    host.error(
      'Warning: --now has no effect, because no rotation is under way; "quorate setup rotate" begins one\n',
    );
  if (flags.changed("package")) draft.set(packageFile, readPackage(flags.string("package")));
  addFolders(draft, plan, "none");
  checkFolders(draft, plan);
  await withSessions(context, [...plan.hosts, ...plan.leaving], async (sessions) => {
    const site = new Site(context, draft, plan, sessions);
    const seen = await site.look();
    host.out(`Plan:\n${planText(site.wanted, seen)}`);
    const first = nextStep(site.wanted, seen);
    if (first.kind === "refuse") throw new CliFailure(ExitCode.Error, first.reason);
    if (flags.bool("dry-run")) return;
    // The hosts get no key that is not on this disk.
    await saveRecorded(draft, context);
    const hasChanged = await new Run(context, site).untilDone(seen);
    host.out(hasChanged ? "The hosts agree with the directory.\n" : "Nothing has changed.\n");
    const old =
      site.plan.rotation &&
      (await site.withClient(plan.hosts, (client) => oldClients(client, draft, site.plan)));
    const lost = plan.leaving.filter(({ address }) => sessions.get(address) instanceof HostError);
    host.out(
      afterApplySteps(draft, {
        before: plan,
        after: site.plan,
        oldClients: old,
        lost,
        homeCopies: site.homeCopies,
      }),
    );
  });
}

function readPackage(path: string): Buffer {
  const bytes = readFileSync(path);
  if (!bytes.toString("latin1", 0, 32).startsWith("!<arch>\ndebian-binary"))
    throw badArguments(`${path} is not a Debian package`);
  return bytes;
}

class Run {
  /** The steps that have succeeded. One that is needed again has had no lasting effect. */
  private readonly taken = new Set<string>();
  private readonly interrupted: AbortSignal;
  private progressMs = performance.now();
  /** The lines since the last step that has succeeded. */
  private readonly said = new Set<string>();

  constructor(
    private readonly context: CommandContext,
    private readonly site: Site,
  ) {
    this.interrupted = context.host.untilInterrupted();
  }

  /** Resolves to false if it has taken no step. Errors: CliFailure, with the state of each host. */
  async untilDone(first: Seen): Promise<boolean> {
    for (let seen = first; ; seen = await this.site.look()) {
      const step = nextStep(this.site.wanted, seen);
      if (step.kind === "done") return this.taken.size > 0;
      try {
        if (this.interrupted.aborted) throw new Error("interrupted");
        if (step.kind === "refuse") throw new Error(step.reason);
        await ("reason" in step ? this.wait(step.reason) : this.take(step));
      } catch (error) {
        if (this.interrupted.aborted)
          throw new CliFailure(ExitCode.Interrupted, "interrupted; to resume, run it again");
        const states = planText(this.site.wanted, await this.site.look());
        throw new CliFailure(
          ExitCode.Error,
          `${escapeControls(failureText(error), "\n")}\nThe hosts now:\n${states}Remove the cause, and run it again`,
        );
      }
    }
  }

  private async wait(reason: string): Promise<void> {
    if (performance.now() - this.progressMs > this.context.flags.durationMs("wait"))
      throw new Error(`${reason} (--wait has passed)`);
    this.say(`waiting: ${reason}`);
    await pause(lookAgainMs, this.interrupted);
  }

  private async take(step: HostStep | ClusterStep): Promise<void> {
    const { site } = this;
    const text = stepText(step, site.wanted);
    const key = `${site.wanted.history.at(-1)} ${step.kind} ${"host" in step ? step.host.address : ""}`;
    if (this.taken.has(key)) {
      const log = step.kind === "start" ? `. Its member exits:\n${await site.logOf(step.host)}` : "";
      throw new Error(`${text ?? step.kind} has had no lasting effect${log}`);
    }
    if (text !== undefined) this.say(text);
    try {
      await (isOnHost(step) ? site.onHost(step, text ?? "recording this version") : site.onCluster(step));
    } catch (error) {
      if (error instanceof HostError && "host" in step)
        throw new Error(`${nameOf(step.host)}: ${error.message}`);
      // A leader calls a member unhealthy for some seconds after its start, and a member may just have joined by itself.
      const isEarly =
        isTemporary(error) || /unhealthy cluster|already exist|too many learner/.test(failureText(error));
      if (!isEarly) throw error;
      return this.wait(escapeControls(failureText(error)));
    }
    this.taken.add(key);
    this.said.clear();
    this.progressMs = performance.now();
  }

  private say(line: string): void {
    if (!this.said.has(line)) this.context.host.out(`${line}\n`);
    this.said.add(line);
  }
}

function isOnHost(step: HostStep | ClusterStep): step is HostStep {
  return "host" in step && step.kind !== "add member" && step.kind !== "remove member";
}
