/** Degrades a member of a test, whatever its own detector finds. */
import { vi } from "vitest";
import type { Degradation } from "../../../../src/core/health/degradation.js";
import type { TestMember } from "../../../../src/embedded/testing.js";
import type { RunningServer } from "../../../../src/server/embed.js";

export type SetHealth = (degradation: Degradation | undefined, healthy?: readonly RunningServer[]) => void;

export const serverOf = (member: TestMember): RunningServer =>
  (member as unknown as { server: RunningServer }).server;

/** From now on, only the result changes the health of `server`. */
export function takeOverHealth({ member }: RunningServer): SetHealth {
  const { health } = member.parts;
  const update = health.update.bind(health);
  vi.spyOn(health, "update").mockImplementation(() => {});
  return (degradation, healthy = []) =>
    update(
      degradation,
      healthy.map((server) => server.member.memberId),
    );
}
