/**
 * `snapshot save`: saves one member's store to a file. It writes to a temporary file first, so that a file
 * with the requested name is always complete.
 *
 * If the connection breaks, a member of quorate sends the rest: to the same command, or to the next one for the same file. A member of
 * etcd can not do that.
 */

import { fileErrorText } from "../../../base/file-error.js";
import { formatDurationMs } from "../../../base/go/values.js";
import { bytesText } from "../../../base/text/quantities.js";
import { pause } from "../../../base/timers.js";
import { GrpcCode, isClientError } from "../../../client/errors.js";
import type { CallOptions, QuorateClient } from "../../../client/index.js";
import type { CommandSpec } from "../../command.js";
import { CliFailure, ExitCode, failureText, onlyArgument } from "../../failure.js";
import { log } from "../../global-flags.js";
import type { CliHost } from "../../host.js";
import { Progress } from "../../progress.js";
import { PartFile } from "./part-file.js";
import { snapshotExamples } from "./snapshot-examples.js";

/** How long the command waits for an unreachable member. */
const awayMsMax = 60_000;
const retryMs = 1_000;

export const snapshotSaveCommand: CommandSpec = {
  use: "save <filename>",
  examples: snapshotExamples,
  reportsLogIn: true,
  hasNoDeadline: true,
  async run({ flags, host, positional, session: open }) {
    const path = onlyArgument(positional, "snapshot save expects one argument <filename>");
    const session = await open();
    if (session.endpoints.length !== 1) {
      const endpoints = session.endpoints.join(" ");
      const text = `snapshot must be requested to one selected node, not multiple [${endpoints}]`;
      throw new CliFailure(ExitCode.Interrupted, text);
    }
    // No timeout by default, because a large store may take long.
    const callOptions = flags.isGiven("command-timeout") ? session.startClock() : () => ({});
    const version = await save(session.client(), session.endpoints[0]!, path, callOptions, host);
    host.out(`Snapshot saved at ${path}\n`);
    if (version !== "") host.out(`Server version ${version}\n`);
  },
};

async function save(
  client: QuorateClient,
  endpoint: string,
  path: string,
  callOptions: () => CallOptions,
  host: CliHost,
): Promise<string> {
  const part = await PartFile.open(path).catch((error: unknown) => {
    throw interrupted(`could not open ${path}.part (open ${path}.part: ${fileErrorText(error)})`);
  });
  let isKept = false;
  try {
    log(host, "info", "created temporary db file", { path: part.path });
    const startedMs = performance.now();
    log(host, "info", "fetching snapshot", { endpoint });
    const version = await fetchWhole(part, client, callOptions, host);
    await part.finish();
    log(host, "info", "fetched snapshot", {
      endpoint,
      size: bytesText(part.receivedBytes),
      took: formatDurationMs(performance.now() - startedMs),
      "etcd-version": version,
    });
    log(host, "info", "saved", { path });
    return version;
  } catch (error) {
    if (error instanceof CliFailure) throw error;
    isKept = part.canGoOn && isBroken(error);
    const advice = isKept ? ". To resume, run the command again within ten minutes" : "";
    throw interrupted(failureText(error) + advice);
  } finally {
    await part.close({ isKept });
  }
}

/** Continues after a break. Returns the server's version, empty if the server does not send it. */
async function fetchWhole(
  part: PartFile,
  client: QuorateClient,
  callOptions: () => CallOptions,
  host: CliHost,
): Promise<string> {
  const progress = new Progress(host);
  let arrivedMs = performance.now();
  while (true) {
    const { receivedBytes } = part;
    try {
      return await fetchRest(part, client, callOptions(), progress);
    } catch (error) {
      if (part.receivedBytes > receivedBytes) arrivedMs = performance.now();
      if (!part.canGoOn || !isBroken(error) || performance.now() - arrivedMs > awayMsMax) throw error;
      const received = bytesText(part.receivedBytes);
      log(host, "warn", "the transfer broke off, waiting for the member", {
        error: failureText(error),
        received,
      });
      await pause(retryMs);
      // The call for the snapshot itself has no deadline.
      const isBack = client.maintenance.status({ timeoutMs: awayMsMax }).then(
        () => true,
        () => false,
      );
      if (!(await isBack)) throw error;
    } finally {
      progress.end();
    }
  }
}

async function fetchRest(
  part: PartFile,
  client: QuorateClient,
  options: CallOptions,
  progress: Progress,
): Promise<string> {
  let version = "";
  let isFirst = true;
  const { name, receivedBytes } = part;
  for await (const chunk of client.maintenance.snapshot({ ...options, name, receivedBytes })) {
    const end = Number(chunk.receivedBytes);
    if (isFirst) await part.begin(end === 0 ? undefined : end - chunk.blob.length);
    isFirst = false;
    if (chunk.version !== "") version = chunk.version;
    await part.add(chunk.blob);
    progress.show(part.receivedBytes, part.receivedBytes + Number(chunk.remainingBytes));
  }
  // The connection broke when everything had arrived.
  if (isFirst) await part.begin(receivedBytes);
  return version;
}

function isBroken(error: unknown): boolean {
  return isClientError(error, GrpcCode.Unavailable);
}

function interrupted(text: string): CliFailure {
  return new CliFailure(ExitCode.Interrupted, text);
}
