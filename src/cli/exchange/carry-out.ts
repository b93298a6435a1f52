/** Writes a plan in one transaction if it fits, and otherwise says so. A dry run makes the same checks. */

import type { Writer } from "../../client/changes/writer.js";
import { QuorateClientError } from "../../client/index.js";
import { failureText } from "../failure.js";
import type { Report } from "./report.js";

/** Errors: ChangeError, QuorateClientError. */
export async function carryOut(writer: Writer, report: Report): Promise<void> {
  await (report.isDryRun ? rehearse : write)(writer, report);
}

function writeAll(writer: Writer, report: Report): Promise<void> {
  return writer.writeAll({
    isDryRun: report.isDryRun,
    onSeveral({ knowsSpace }) {
      if (!knowsSpace)
        report.warn(
          "Warning: this user may not see how full the store is, so its free space is not checked.",
        );
      report.warn(
        `The ${writer.plan.size} changes do not fit into one transaction, so clients can see a part of them. If the ${report.command} is interrupted, run it again.`,
      );
    },
  });
}

async function rehearse(writer: Writer, report: Report): Promise<void> {
  try {
    await writeAll(writer, report);
  } catch (error) {
    // A user who may only read can still compare.
    if (!(error instanceof QuorateClientError)) throw error;
    report.warn(`Warning: the cluster would not accept these changes now: ${failureText(error)}`);
  }
}

async function write(writer: Writer, report: Report): Promise<void> {
  try {
    await writeAll(writer, report);
  } catch (error) {
    const isUnknown = error instanceof QuorateClientError && error.mayHaveBeenApplied;
    if (isUnknown || writer.writtenCount > 0) {
      const count = `${isUnknown ? "At least " : ""}${writer.writtenCount} of ${writer.plan.size}`;
      report.warn(`${count} changes were written. Run the ${report.command} again for the rest.`);
    }
    throw error;
  }
}
