/** The routing policy of a member that stops or was removed. It forwards nothing, because it might be gone before the answer comes. */
import { clientHas } from "../../../base/etcd/known-clients.js";
import { noConnection } from "../../../http2/rpc.js";
import type { Health } from "../../../member/contract.js";
import { followsRedirects, withdrawn } from "./clients.js";
import type { RoutedCall, Routes, RoutingPolicy } from "./policy.js";

export class StoppingPolicy implements RoutingPolicy {
  readonly reason = "stopping";
  isActive = false;
  private listener: (() => void) | undefined;

  constructor(private readonly health: Pick<Health, "withdraw">) {}

  /** Call this after GOAWAY was sent: a redirected call then goes to another member. */
  begin(): void {
    this.isActive = true;
    this.listener?.();
    this.health.withdraw(
      ({ oneStepCall: call }) => call !== undefined && clientHas(call, "repeatsCalls"),
      withdrawn,
    );
  }

  routes(routed: RoutedCall): Routes | undefined {
    const { need, isForwarded } = routed;
    if (need === "member" || need === "copy" || need === "updates") return undefined;
    return { serve: !isForwarded, forward: false, redirect: followsRedirects(routed) };
  }

  redirect(): Promise<never> {
    return Promise.reject(noConnection);
  }

  onChange(listener: () => void): void {
    this.listener = listener;
  }
}
