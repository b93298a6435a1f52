/** The part of the history that the cluster has compacted. The backups, and the code that reads them, are not touched until it is needed. */

import type { KeySpan } from "../../base/collections/key-interval.js";
import { textFlag } from "../../base/flags/flag-spec.js";
import type { RevisionPart } from "../../client/changes/change-source.js";
import { ClusterChanges } from "../../client/changes/cluster-changes.js";
import type { CompactedChanges } from "../../client/changes/history.js";
import type { CommandContext } from "../command.js";
import { identityVariable } from "../commands/backups/restore-flags.js";
import { CliFailure, cliError } from "../failure.js";
import type { ArchivedChanges } from "./archived-changes.js";
import { askBackupLocation, refuseNamespace } from "./backup-location.js";

export const backupFlags = [
  textFlag("from", "directory or URL of the backups, for compacted revisions (default: ask the cluster)"),
  textFlag(
    "backup-identity-file",
    `file with the age private keys of encrypted backups (default: $${identityVariable})`,
  ),
];

/** A bucket gets the log every 4 s. */
const patienceMs = 12_000;

export class CompactedHistory implements CompactedChanges, AsyncDisposable {
  /** True if `runsBack` has left revisions out, and said so. */
  isIncomplete = false;
  private hasHole = false;
  private archived: ArchivedChanges | undefined;

  /** `first`: the first revision that the cluster has. */
  constructor(
    private readonly context: CommandContext,
    private readonly first: bigint,
  ) {}

  /** Errors: CliFailure, QuorateClientError. */
  async *changes(spans: readonly KeySpan[], from: bigint, to: bigint): AsyncGenerator<RevisionPart, bigint> {
    let [next, first] = [from, this.first];
    while (next < first && next <= to) {
      const archived = await this.open().catch((error: unknown) => {
        const begin = `revision ${from} is compacted: the history begins at revision ${first}`;
        throw error instanceof CliFailure ? cliError(`${begin}.\n${noBackupsText(error)}`) : error;
      });
      yield* archived.changes(spans, next, to < first ? to : first - 1n);
      next = first;
      // A replay can take longer than the time between two compactions.
      if (next <= to)
        ({ first } = await ClusterChanges.open((await this.context.session()).client(), spans[0]!.key));
    }
    return next;
  }

  /** Works like `ArchivedChanges.runsBack`, and says on standard error what it leaves out. Errors: CliFailure, QuorateClientError. */
  async *runsBack(from: bigint): AsyncGenerator<readonly [from: bigint, to: bigint]> {
    if (this.first <= from || this.first <= 2n) return;
    const say = (text: string): void => {
      this.isIncomplete = true;
      this.context.host.error(`${text}\n`);
    };
    const archived = await this.open().catch((error: unknown) => {
      if (!(error instanceof CliFailure) || this.context.flags.isGiven("from")) throw error;
      say(`The history before revision ${this.first} is compacted.\n${noBackupsText(error)}`);
    });
    if (archived === undefined) return;
    yield* archived.runsBack(from, ({ message, isBeforeBackups }) => {
      this.hasHole ||= !isBeforeBackups;
      say(`Note: ${message}`);
    });
  }

  /** Every history begins somewhere, but a hole hides changes between those that were read. Errors: CliFailure if `runsBack` has met one. */
  requireNoHole(): void {
    if (this.hasHole) throw cliError("the history is incomplete, because the backups lack some revisions");
  }

  private async open(): Promise<ArchivedChanges> {
    if (this.archived !== undefined) return this.archived;
    const { flags, host } = this.context;
    const session = await this.context.session();
    const client = session.client();
    const named = flags.text("from");
    if (named !== "") await refuseNamespace(client);
    const location = named || (await askBackupLocation(client, session.endpoints));
    const { findBackups } = await import("./find-backups.js");
    const identityFile = flags.text("backup-identity-file") || (host.environment[identityVariable] ?? "");
    const wanted = { location, identityFile, last: this.first - 1n, patienceMs };
    this.archived = await findBackups(wanted, { client, host });
    return this.archived;
  }

  /** Removes the decrypted data. Until then, a signal ends the process at once. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.archived?.[Symbol.asyncDispose]();
  }
}

function noBackupsText({ message }: CliFailure): string {
  return `No backups were read: ${message}`;
}
