/** `top`: shows how the cluster does, as the first screen of the dashboard. */

import { durationFlag, switchFlag } from "../../../base/flags/flag-spec.js";
import { escapeControls } from "../../../base/text/printed-text.js";
import { pause } from "../../../base/timers.js";
import { GrpcCode, isClientError, TlsError } from "../../../client/errors.js";
import { byCause, type Finding, findingsOf } from "../../../diagnosis/causes.js";
import { endText, firstRenewalNotes, renewalAdvice } from "../../../diagnosis/certificate-problems.js";
import { checklistAdvice } from "../../../diagnosis/checklist-advice.js";
import type { Problem } from "../../../diagnosis/cluster-view.js";
import { ClusterReader, type TopView } from "../../../diagnosis/load-cluster.js";
import { automaticChanges } from "../../../diagnosis/membership.js";
import { severityOf } from "../../../diagnosis/problem-codes.js";
import { readCertificates } from "../../../tls/pem.js";
import type { CommandContext, CommandSpec } from "../../command.js";
import { badArguments, CliExit, CliFailure, cliError, ExitCode, failureText } from "../../failure.js";
import type { Session } from "../../session.js";
import { plainTable, problemText } from "../../top/plain-table.js";
import { showTop } from "../../top/show.js";
import { waitingProblems } from "../../top/waiting-problems.js";

const intervalSeconds = 2;
const intervalMsMin = 200;
/** Rates need two looks. */
const measuredMs = 1_000;
/** The screen waits no longer for a slow member. Its answer then appears in a later look. */
const redrawMsMax = 1_000 * intervalSeconds;

export const topCommand: CommandSpec = {
  use: "top [options]",
  description: `Shows the members with their load, what is wrong now, and what to do about it. '?' lists the keys, 'q' quits.

Into a file or a pipe, it prints one table.`,
  flags: [
    switchFlag("once", "print one table"),
    durationFlag(
      "interval",
      "refresh interval; into a pipe, prints a new table each time",
      `${intervalSeconds}s`,
    ),
  ],
  reportsLogIn: true,
  drawsScreen: true,
  async run(context) {
    const { host, flags } = context;
    const intervalMs = flags.durationMs("interval");
    if (intervalMs < intervalMsMin) throw badArguments(`--interval must be at least ${intervalMsMin}ms`);
    const session = await context.session();
    await logIn(session);
    const interrupted = host.untilInterrupted();
    const reader = readerOf(session);
    const { screen } = host;
    if (screen !== undefined && !flags.bool("once")) {
      const look = (signal: AbortSignal) => reader.read(signal, pause(redrawMsMax, signal, false));
      await showTop(host, screen, { intervalMs, look, interrupted });
      return;
    }
    const repeats = flags.isGiven("interval") && !flags.bool("once");
    const repeatMs = repeats ? intervalMs : undefined;
    await untilDone(interrupted, (signal) => printTables(context, reader, { interrupted: signal, repeatMs }));
  },
};

/** `why`: the answer of `top` in words. */
export const whyCommand: CommandSpec = {
  use: "why",
  description: `Explains why the cluster is slow or rejects writes, and what to do about it: the disk, a busy CPU, one client or prefix, a
member that lags or is unreachable, a full store, a certificate that expires soon. It measures for a second. Works without a majority.
Each member has --command-timeout to answer.

It also gives advice if auto-compaction, backups or TLS are missing, or if a member lacks threads or a native module.

It exits with status 1 if it has found a problem, and with 0 if it has only advice.`,
  reportsLogIn: true,
  async run({ host, session: open }) {
    const session = await open();
    const interrupted = host.untilInterrupted();
    const found = await untilDone(interrupted, (signal) => diagnose(session, signal)).catch((error) => {
      if (interrupted.aborted) throw new CliExit(ExitCode.Interrupted);
      throw error instanceof CliFailure ? error : cliError(failureText(error));
    });
    const problems = found.problems.map((finding) => ({
      ...printed(finding),
      severity: severityOf([finding, ...finding.related]),
      related: finding.related.map(printed),
    }));
    const advice = [...firstRenewalNotes(found.members), ...checklistAdvice(found.members)].map(printed);
    const changes = automaticChanges(found.members).map((change) => escapeControls(change));
    const rows = [
      ...problems.flatMap(({ text, advice, related }) => [
        [text, advice],
        ...related.map((one) => [`Also: ${one.text}`, one.advice]),
      ]),
      ...changes.map((change) => [`Automatic change: ${change}`, ""]),
      ...advice.map((item) => [`For production: ${item.text}`, item.advice]),
    ];
    if (session.printer.format === "simple")
      host.out(problemText(found.problems) + changesText(changes) + adviceText(advice));
    else
      session.printer.print({
        kind: "rows",
        header: ["problem", "advice"],
        rows,
        data: { problems, advice, ...(changes.length > 0 && { changes }) },
      });
    if (problems.length > 0) throw new CliExit(ExitCode.Error);
  },
};

/** Cancels the requests that `work` leaves open, for which the command's exit would wait. */
async function untilDone<T>(interrupted: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const done = new AbortController();
  try {
    return await work(AbortSignal.any([interrupted, done.signal]));
  } finally {
    done.abort();
  }
}

function readerOf(session: Session): ClusterReader {
  return new ClusterReader(session.endpoints, (endpoints) => session.client(endpoints), session.answerMs());
}

async function diagnose(
  session: Session,
  signal: AbortSignal,
): Promise<Pick<TopView, "members"> & { readonly problems: readonly Finding[] }> {
  const reader = readerOf(session);
  const probe = { timeoutMs: session.answerMs(measuredMs), signal };
  let first: TopView;
  try {
    await logIn(session);
    first = await reader.read(signal);
  } catch (error) {
    const problems = await waitingProblems(session, session.endpoints, probe);
    if (problems.length === 0) throw withExpiry(error, session);
    return { problems: byCause(problems), members: [] };
  }
  const answering = first.members.flatMap(({ status, urls }) => (status === undefined ? [] : urls));
  const all = [...session.endpoints, ...first.members.flatMap(({ urls }) => urls)];
  const others = all.filter((url) => !answering.includes(url));
  const [waiting] = await Promise.all([waitingProblems(session, others, probe), pause(measuredMs, signal)]);
  signal.throwIfAborted();
  const view = await reader.read(signal);
  return { problems: findingsOf(view, waiting), members: view.members };
}

/** Adds to `error` that a certificate has expired, if one has, and how to renew it. */
function withExpiry(error: unknown, { tls }: Session): unknown {
  const said = failureText(error);
  const own =
    tls?.certPem === undefined ? [] : readCertificates({ name: "cert", bytes: Buffer.from(tls.certPem) });
  const endMs = Math.min(...own.map(({ validTo }) => Date.parse(validTo)));
  const leftMs = endMs - Date.now();
  const reasons = leftMs < 0 ? [`The client certificate of this command ${endText({ endMs, leftMs })}`] : [];
  const cause = error instanceof CliFailure ? error.cause : error;
  if (cause instanceof TlsError && cause.problem === "expired")
    reasons.push("The member's certificate or its CA has expired, unless the clock of this host is wrong");
  if (reasons.length === 0) return error;
  const exitCode = error instanceof CliFailure ? error.exitCode : ExitCode.Error;
  return new CliFailure(exitCode, [said, ...reasons, renewalAdvice].join(". "));
}

function printed({ code, members, text, advice }: Problem) {
  return {
    code,
    severity: severityOf([{ code }]),
    members,
    text: escapeControls(text),
    advice: escapeControls(advice),
  };
}

function changesText(changes: readonly string[]): string {
  return changes.length === 0 ? "" : `\nAutomatic changes:\n${changes.map((line) => `- ${line}\n`).join("")}`;
}

/** Formats the advice as a list with "-". Only the lines of problems begin with "!", so that scripts can count them. */
function adviceText(items: readonly Problem[]): string {
  const lines = items.map(({ text, advice }) => `- ${text}\n  ${advice}\n`);
  return lines.length === 0 ? "" : `\nAdvice for production:\n${lines.join("")}`;
}

/** People run `top` when something is wrong, and this may be what they see first. */
async function logIn(session: Session): Promise<void> {
  try {
    await session.logIn();
  } catch (error) {
    if (!(error instanceof CliFailure && isClientError(error.cause, GrpcCode.DeadlineExceeded))) throw error;
    const advice =
      "To log in, a majority of the members must run. A client certificate works without one, and the log of each member says what it waits for";
    throw new CliFailure(error.exitCode, `${error.message}. ${advice}`);
  }
}

async function printTables(
  { host }: CommandContext,
  reader: ClusterReader,
  { interrupted, repeatMs }: { readonly interrupted: AbortSignal; readonly repeatMs: number | undefined },
): Promise<void> {
  const wait = (ms: number): Promise<void> => pause(ms, interrupted);
  try {
    await reader.read(interrupted);
    await wait(measuredMs);
    while (!interrupted.aborted) {
      host.out(plainTable(await reader.read(interrupted)));
      if (repeatMs === undefined) return;
      await wait(repeatMs);
    }
  } catch (error) {
    if (!interrupted.aborted) throw cliError(failureText(error));
  }
}
