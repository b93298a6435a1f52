/** The problems reported by processes that are not members yet (--initial-cluster-state=auto). */
import type { WaitingReason } from "../../base/etcd/waiting-status.js";
import { readWaiting } from "../../client/connection/status-details.js";
import { RpcStatus } from "../../http2/rpc.js";
import type { Session } from "../session.js";

/** Asks without a login, because such a process has no users. Any other answer is ignored. */
export async function waitingProblems(
  { tls }: Pick<Session, "tls">,
  endpoints: readonly string[],
  options: { readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<readonly WaitingReason[]> {
  const { connect } = await import("../../client/index.js");
  const ask = async (endpoint: string): Promise<void> => {
    const client = connect({ endpoints: [endpoint], tls });
    await client.maintenance.status(options).finally(() => client.close());
  };
  const outcomes = await Promise.allSettled(endpoints.map(ask));
  const errors = outcomes.flatMap((one) => (one.status === "rejected" ? (one.reason as Error) : []));
  const all = errors.flatMap(({ cause }) => (cause instanceof RpcStatus ? (readWaiting(cause) ?? []) : []));
  return [...new Map(all.map((one) => [one.text, one])).values()];
}
