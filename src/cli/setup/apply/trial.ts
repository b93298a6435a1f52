/**
 * Each change of a serving cluster is a trial on one host. The host keeps its earlier files and package, and what was wrong before. Nothing
 * else happens until the trial has ended in one of two ways: "confirm" if nothing new is wrong, or else "undo".
 *
 * Example: m2 restarts with a CA bundle that admits no client. It becomes ready, but a new connection fails, and the finding "client m2" is
 * not among those before. It lasts for some seconds, so m2 gets its earlier files back, and m1 and m3 never see the new ones.
 */
import { assert } from "../../../base/assert.js";
import type { Finding, HostStep, Step, Trial } from "./state.js";
import {
  changedFiles,
  hasOwnData,
  isFormerMember,
  isOutdated,
  mayRestart,
  needsPackage,
  outageOf,
  type ReachedHost,
  readyCountOf,
  type View,
} from "./view.js";

/** Installs the whole folder, and starts the member. */
export function installation(view: View, kind: "start" | "restart", one: ReachedHost): Step {
  const withPackage = needsPackage(view.wanted, one.state);
  const isChange = kind === "restart" || withPackage || changedFiles(one).length > 0;
  return change(view, one, {
    kind,
    host: one.host,
    withPackage,
    trial: isChange ? trialOf(view, one) : undefined,
  });
}

export function reload(view: View, one: ReachedHost, files: readonly string[]): Step {
  // If it does not serve, its restart may be the remedy, and that is on trial.
  const isFirstHalf = outageOf(view, one) !== undefined && isOutdated(view.wanted, one);
  return change(view, one, {
    kind: "reload",
    host: one.host,
    files,
    trial: isFirstHalf ? undefined : trialOf(view, one),
  });
}

function trialOf(view: View, one: ReachedHost): Trial | undefined {
  if (readyCountOf(view) === 0 || !hasOwnData(view.wanted, one) || isFormerMember(view, one))
    return undefined;
  return { before: outageOf(view, one) === undefined ? view.findings.map(({ id }) => id) : undefined };
}

/** An election or one lost connection must not pass for an outage, after which only clients would be tried. */
function change(view: View, one: ReachedHost, step: Extract<HostStep, { trial: unknown }>): Step {
  assert(
    step.trial === undefined || view.hosts.every(({ state }) => state.trial === undefined),
    "one trial at a time",
  );
  const outage = outageOf(view, one);
  const isInDoubt = step.trial !== undefined || step.kind === "restart";
  return outage !== undefined && isInDoubt && one.state.isRunning && one.state.hasData
    ? { kind: "wait", reason: outage, isBrief: true, otherwise: step }
    : step;
}

/** The next step for a host that has a trial; undefined if none has. */
export function judgeTrial(view: View): Step | undefined {
  const one = view.hosts.find(({ state }) => state.trial !== undefined);
  if (one === undefined) return undefined;
  const { host, state } = one;
  const { before } = state.trial!;
  // After a power failure, nothing can be proved before the others run.
  const isAlone =
    readyCountOf(view) === 0 && view.hosts.some((other) => other !== one && !other.state.isRunning);
  const awaitsRecovery = before !== undefined && !isAlone;
  const undo = (failure: string): HostStep => ({ kind: "undo", host, failure, awaitsRecovery });
  if (!state.isRunning) return undo(`${host.name} exits`);
  if (isAlone) return undo("the other members have stopped");
  const outage = outageOf(view, one);
  const added = before === undefined ? [] : view.findings.filter(({ id }) => !before.includes(id));
  // While it starts, which may take long, the others miss it. That says nothing about the change.
  const isOwnFault = ({ kind, members }: Finding): boolean => kind !== "why" && members.includes(host.name);
  // Once one member encrypts its backups, the others refuse to save theirs until they have the change too.
  const other = added.find(({ kind }) => kind !== "backups");
  const fault = added.find(isOwnFault) ?? (state.isReady ? other : undefined);
  const reason = fault?.text ?? outage;
  if (reason === undefined) return { kind: "confirm", host };
  // Another member has failed meanwhile. The quorum is worth more than the earlier files, and no further member restarts without one.
  const otherwise: HostStep =
    state.isReady && !mayRestart(view, host) ? { kind: "confirm", host } : undo(reason);
  return { kind: "wait", reason, isBrief: state.isReady || fault !== undefined, otherwise };
}
