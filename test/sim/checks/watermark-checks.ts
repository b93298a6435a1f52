/**
 * No volume goes back in time here, so each alarm of src/core/identity/watermarks.ts would be a false one, and an outage. The check
 * assumes the worst: a peer has stored the member's watermark of each turn, and names it at each start and after each later turn.
 */
import type { Watermarks } from "../../../src/core/identity/watermarks.js";
import type { Machine } from "../machine/process.js";
import { Violation } from "./violation.js";

export function checkWatermark(machine: Machine, watermarks: Watermarks): void {
  const { watermark } = machine;
  if (watermarks.check(watermark, "answer") !== undefined)
    throw new Violation(
      "no false alarm",
      `${machine.name} stops, because it lacks entry ${watermark?.index}`,
    );
  const { own } = watermarks;
  if (own !== undefined && own.index > (watermark?.index ?? 0)) machine.watermark = own;
}
