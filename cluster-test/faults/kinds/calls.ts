/** Calls of the faults to members. */
import { QuorateClientError } from "../../../src/client/index.js";

/** How long a request of an operator may take. */
export const callMs = 5_000;

/** Undefined if the call fails at the cluster. Other errors are ours. */
export async function unlessRefused<Answer>(call: () => Promise<Answer>): Promise<Answer | undefined> {
  try {
    return await call();
  } catch (error) {
    if (error instanceof QuorateClientError) return undefined;
    throw error;
  }
}
