/** If this fails, --bootstrap-defrag-threshold-megabytes does nothing, or each start rewrites the whole store. */
import { expect, test } from "vitest";
import { storeError } from "../../../src/base/etcd/errors.js";
import { silentLogger } from "../../../src/base/logger.js";
import type { MemberStatus } from "../../../src/member/contract.js";
import { defragAtStart } from "../../../src/server/data-dir/start-defrag.js";

test("a start defragments only if that frees enough space", async () => {
  let count = 0;
  const lines: string[] = [];
  const addLine = (_caller: string, message: string): void => void lines.push(message);
  const logger = { ...silentLogger, info: addLine, warn: addLine };
  const upkeep = {
    status: () => ({ storeBytes: 900, storeBytesInUse: 500 }) as MemberStatus,
    defragment: async () => void count++,
  };
  await defragAtStart(0, { upkeep, logger });
  expect(lines).toEqual([]);
  await defragAtStart(401, { upkeep, logger });
  expect([count, lines]).toEqual([0, ["Skipping defragmentation"]]);
  await defragAtStart(400, { upkeep, logger });
  expect(count).toBe(1);

  const stopping = { ...upkeep, defragment: () => Promise.reject(storeError("Stopped")) };
  await defragAtStart(400, { upkeep: stopping, logger });
  expect(lines.at(-1)).toContain("aborted the defragmentation");
});
