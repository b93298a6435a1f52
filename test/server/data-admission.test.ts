/** If this fails, garbage is taken for keys, and the large requests of one client stop the writes of all. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { interpreterFlags, repositoryRoot, requireOurBinary } from "../support/server-binary.js";

const built = (path: string): string => JSON.stringify(join(repositoryRoot, "dist", path));
const admissionModule = built("server/process/data-admission.js");

/** In a heap of 64 MiB, each of 500 turns makes a text of 1 MB, and the last `kept` of them stay alive. Returns the warnings. */
function warningsWith(kept: number): string {
  const script = `
    import { setImmediate as nextTurn } from "node:timers/promises";
    import { DataAdmission } from ${admissionModule};
    import { memoryOfProcess } from ${built("server/process/process-memory.js")};
    const memory = memoryOfProcess();
    const admission = new DataAdmission("member", { info() {}, warn: (_, text) => console.log(text) }, memory);
    let turn = 0;
    const none = () => 0;
    const addedKeyBytes = () => turn * 1_000_000;
    admission.watch({ keys: none, keyBytes: none, addedKeyBytes, externalKeyBytes: none, gapBytes: none, permissionBytes: none, recordBytes: none, nameBytes: none });
    // Node.js keeps a slightly longer text outside the heap.
    const bytes = Buffer.alloc(1_000_000, "x");
    const texts = [];
    for (; turn < 500 && admission.shortage("keys") === undefined; turn++) {
      texts[turn % ${kept}] = bytes.toString();
      if (turn % 16 === 0) await nextTurn();
    }`;
  return outputOf(script);
}

function outputOf(script: string): string {
  const flags = [...interpreterFlags(requireOurBinary().path), "--max-old-space-size=64"];
  return execFileSync(process.execPath, [...flags, "--input-type=module", "-e", script], {
    encoding: "utf8",
  });
}

test("texts that die while V8 marks the heap cause no shortage", () => {
  expect(warningsWith(20)).toBe("");
});

test("texts that stay do", () => {
  expect(warningsWith(48)).toContain("the memory for keys is nearly full");
});

test.each([
  [256, "too many requests for the memory of this member"],
  [70, "the memory for keys is nearly full: the container has 70 MiB"],
])(
  "a full container of %s MiB is blamed on keys only if they can fill it, and no longer than it is full",
  (containerMib, reason) => {
    const script = `
    import { DataAdmission } from ${admissionModule};
    import { memoryOfProcess } from ${built("server/process/process-memory.js")};
    const memory = memoryOfProcess();
    memory.readings.availableBytes = memory.readings.containerBytes = ${containerMib} * 2 ** 20;
    const { gauge } = memory.budget;
    const admission = new DataAdmission("member", console, memory);
    gauge.source.residentBytes = () => memory.containerBytes;
    gauge.measure();
    console.log("full:", admission.shortage("keys"));
    gauge.source.residentBytes = () => 0;
    console.log("afterwards:", admission.shortage("keys"));`;
    const output = outputOf(script);
    expect(output).toContain(`full: ${reason}`);
    expect(output).toContain("afterwards: undefined");
  },
);

test("an embedded member in a container that its program has filled refuses only data that may not fit", () => {
  const script = `
    import { DataAdmission } from ${admissionModule};
    import { memoryOfProcess } from ${built("server/process/process-memory.js")};
    const memory = memoryOfProcess();
    import { MemoryUse } from ${built("memory/budget.js")};
    memory.readings.availableBytes = memory.readings.containerBytes = 2 ** 30;
    function accepts(owner, part, sizes) {
      const admission = new DataAdmission(owner, console, memory);
      admission.watch(new Proxy({}, { get: (_, name) => () => sizes[name] ?? 0 }));
      memory.budget.gauge.source.residentBytes = () => part * memory.containerBytes;
      memory.budget.bytesByUse[MemoryUse.Requests] = sizes.requestBytes ?? 0;
      memory.budget.gauge.measure();
      return admission.shortage("keys") === undefined;
    }
    console.log(JSON.stringify({
      fewKeys: accepts("program", 0.91, { keys: 100 }),
      notEmbedded: accepts("member", 0.91, { keys: 100 }),
      manyKeys: accepts("program", 0.91, { keys: 100_000 }),
      largeValues: accepts("program", 0.91, { keys: 100, storedBytes: 50e6 }),
      largeRequests: accepts("program", 0.91, { keys: 100, requestBytes: 1.4e6 }),
      nothingFree: accepts("program", 0.96, { keys: 100 }),
    }));`;
  expect(JSON.parse(outputOf(script))).toEqual({
    fewKeys: true,
    notEmbedded: false,
    manyKeys: false,
    largeValues: false,
    largeRequests: false,
    nothingFree: false,
  });
});
