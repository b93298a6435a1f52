/** Why a member cannot save backups, as its status reports it. */

export interface BackupProblem {
  readonly text: string;
  /** What to do, if the disk or the bucket is not at fault. */
  readonly advice?: string | undefined;
}

/** A failure whose cause the member knows. */
export class AdvisedFailure extends Error {
  constructor(
    message: string,
    readonly advice: string | undefined,
  ) {
    super(message);
  }
}

export function problemOf(error: unknown): BackupProblem {
  if (error instanceof AdvisedFailure) return { text: error.message, advice: error.advice };
  return { text: error instanceof Error ? error.message : String(error) };
}
