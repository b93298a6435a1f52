/** Where a standby looks for its primary. If this fails, it does not find it, or gives its password to somebody else. */
import { once } from "node:events";
import { expect, test } from "vitest";
import type { QuorateClient } from "../../../src/client/index.js";
import { branch, newTimeline } from "../../../src/core/timelines/timelines.js";
import { ClusterSource } from "../../../src/extensions/standby/source.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";

function namesOf(
  flag: string,
  remembered: readonly string[],
  timelines = [newTimeline("a")],
): readonly string[] {
  const settings = { urls: [flag], connect: { auth: undefined, tls: undefined }, isPractice: false };
  const connect = (): never => {
    throw new Error("no name needs a connection");
  };
  return new ClusterSource(settings, {
    remembered: () => ({ urls: remembered, timelines }),
    connect,
    clock: nodeClock,
  }).names;
}

test("the URLs that the members have named come after those of the flag", () => {
  const [flag, other] = ["http://10.0.0.1:2379", "http://10.0.0.2:2379"];
  expect(namesOf(flag, [other, flag])).toEqual([flag, other]);
});

test("without any data to compare, only the URLs of the flag are tried", () => {
  expect(namesOf("http://10.0.0.1:2379", ["http://10.0.0.2:2379"], [])).toEqual(["http://10.0.0.1:2379"]);
});

test("a standby that connects with TLS does not continue without it", () => {
  const [flag, plain, secure] = ["https://10.0.0.1:2379", "http://10.0.0.2:2379", "https://10.0.0.3:2379"];
  expect(namesOf(flag, [plain, secure, flag])).toEqual([flag, secure]);
  expect(namesOf(flag, [plain])).toEqual([flag]);
});

test("a member that never begins to send its store is abandoned", async () => {
  const settings = {
    urls: ["http://10.0.0.1:2379"],
    connect: { auth: undefined, tls: undefined },
    isPractice: false,
  };
  const take = (_request: unknown, { signal }: { readonly signal: AbortSignal }) => ({
    [Symbol.asyncIterator]: () => ({ next: () => once(signal, "abort").then(() => signal.throwIfAborted()) }),
  });
  const source = new ClusterSource(settings, {
    remembered: () => ({ urls: [], timelines: [] }),
    connect: () => ({ standby: { take } }) as unknown as QuorateClient,
    clock: { ...nodeClock, after: (_delayMs, fire) => nodeClock.after(0, fire) },
  });
  const answers = source.take({ history: "", revision: 0, endpoints: [] }, new AbortController().signal);
  await expect(answers.next()).rejects.toThrow("the primary has sent no store");
});

const first = [newTimeline("a")];
const promoted = branch({ timelines: first, revision: 7 }, newTimeline("b"), 100);
const restored = branch({ timelines: first, revision: 5 }, newTimeline("x"), 0);
const copy = branch({ timelines: promoted, revision: 9 }, newTimeline("y"), 0);

test.for([
  ["a restored copy of its primary that the flag still names", "flag", "active", copy, false],
  ["a former primary that has not noticed it", "flag", "active", first, false],
  ["a former primary that was restored", "flag", "active", restored, false],
  ["a demoted primary on its own timeline", "flag", "handed over", promoted, false],
  ["a former primary among the remembered URLs", "both", "handed over", first, false],
  ["its primary at a new address", "flag", "active", promoted, true],
  ["its primary after the restore of an old backup", "both", "active", restored, true],
  ["its primary in a switchover", "both", "handed over", promoted, true],
] as const)("whether a standby takes the store of %s", async ([, knownFrom, role, histories, takes]) => {
  const [flag, other] = ["http://10.0.0.1:2379", "http://10.1.0.1:2379"];
  const status = async () => ({ role, histories, others: [] });
  const source = new ClusterSource(
    { urls: [flag], connect: { auth: undefined, tls: undefined }, isPractice: false },
    {
      remembered: () => ({ urls: [knownFrom === "both" ? flag : other], timelines: promoted }),
      connect: () => ({ standby: { status } }) as unknown as QuorateClient,
      clock: nodeClock,
    },
  );
  const found = source.timelines(new AbortController().signal);
  if (takes) expect(await found).toEqual(histories);
  else await expect(found).rejects.toThrow("is a former primary");
});
