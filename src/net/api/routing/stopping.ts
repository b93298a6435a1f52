/** The detour of a member that stops or was removed. It forwards nothing, because it might be gone before the answer comes. */
import { notBegunError } from "../../../base/etcd/errors.js";
import type { Obstacle } from "./decide.js";
import type { Detour } from "./detour.js";

const obstacle: Obstacle = {
  blocks: ["quorum", "preferPrimary", "primary"],
  tolerates: [],
  canForward: false,
};

export class StoppingDetour implements Detour {
  readonly reason = "stopping";
  isActive = false;
  private listener: (() => void) | undefined;

  /** Call this after GOAWAY was sent: a refused call then goes to another member. */
  begin(): void {
    this.isActive = true;
    this.listener?.();
  }

  obstacle(): Obstacle | undefined {
    return this.isActive ? obstacle : undefined;
  }

  followsRedirects(): boolean {
    return true;
  }

  redirect(): Promise<never> {
    return Promise.reject(notBegunError());
  }

  /** The transport ends the streams, and other calls may still get their answers. */
  interruption(): undefined {
    return undefined;
  }

  onChange(listener: () => void): void {
    this.listener = listener;
  }
}
