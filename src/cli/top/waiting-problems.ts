/** What processes say that are no members yet (--initial-cluster-state=auto). */
import { readWaitingText } from "../../base/etcd/waiting-text.js";
import type { Session } from "../session.js";
import type { Problem } from "./cluster-view.js";

/** Asks without a login, because such a process has no users. Any other answer is ignored. */
export async function waitingProblems(
  { tls }: Pick<Session, "tls">,
  endpoints: readonly string[],
  options: { readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<readonly Problem[]> {
  const { connect } = await import("../../client/index.js");
  const ask = async (endpoint: string): Promise<void> => {
    const client = connect({ endpoints: [endpoint], tls });
    await client.maintenance.status(options).finally(() => client.close());
  };
  const outcomes = await Promise.allSettled(endpoints.map(ask));
  const errors = outcomes.flatMap((one) => (one.status === "rejected" ? (one.reason as Error).message : []));
  return [...new Set(errors)].flatMap((message) => readWaitingText(message) ?? []);
}
