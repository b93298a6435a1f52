/** The problems reported by processes that are not members yet. */
import { readWaiting } from "../../client/connection/status-details.js";
import type { Problem } from "../../diagnosis/cluster-view.js";
import { RpcStatus } from "../../http2/rpc.js";
import type { Session } from "../session.js";

/** Asks without a login, because such a process has no users. Any other answer is ignored. */
export async function waitingProblems(
  { tls }: Pick<Session, "tls">,
  endpoints: readonly string[],
  options: { readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<readonly Problem[]> {
  const { connect } = await import("../../client/index.js");
  const ask = async (endpoint: string): Promise<void> => {
    const client = connect({ endpoints: [endpoint], tls, learnEndpoints: false });
    await client.maintenance.status(options).finally(() => client.close());
  };
  const outcomes = await Promise.allSettled(endpoints.map(ask));
  const errors = outcomes.flatMap((one) => (one.status === "rejected" ? (one.reason as Error) : []));
  const all = errors.flatMap(({ cause }) => (cause instanceof RpcStatus ? (readWaiting(cause) ?? []) : []));
  const distinct = [...new Map(all.map((one) => [one.text, one])).values()];
  return distinct.map(({ name, text, advice }) => ({
    code: "member_waiting",
    members: [name],
    text,
    advice,
  }));
}
