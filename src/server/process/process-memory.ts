/** Builds the memory of this process. Only entry points ask for it here; all other code is given what it needs. */
import { setAllocationListener } from "../../base/allocations.js";
import { Memory } from "../../memory/memory.js";
import { type ProcessOwner, ProcessReadings } from "../../memory/readings.js";
import { returnFreePages } from "./free-pages.js";

let built: Memory | undefined;

/** Always returns the same object, because the members that a program embeds share one container. The first caller names the owner. */
export function memoryOfProcess(owner: ProcessOwner = "program"): Memory {
  if (built !== undefined) return built;
  const memory = new Memory(new ProcessReadings(owner), returnFreePages);
  setAllocationListener((bytes) => memory.noteGarbage(bytes));
  built = memory;
  return memory;
}
