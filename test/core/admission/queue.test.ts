/** If these fail, a light client waits behind a heavy one, or the writes of a connection change their order. */
import { expect, test } from "vitest";
import { admissionFigures } from "../../../src/core/admission/figures.js";
import { AdmissionQueue, type QueuedCall } from "../../../src/core/admission/queue.js";
import type { Caller } from "../../../src/core/auth/caller.js";
import { clientAt } from "../../support/fakes/callers.js";

interface Call extends QueuedCall<Call> {
  readonly name: string;
  readonly cost: number;
}

function fullQueue(full: "light" | "none", admissionControl = true) {
  const [started, refused]: [string[], string[]] = [[], []];
  let free = 0;
  const start = ({ name, cost }: Call): number => {
    free--;
    started.push(name);
    return cost;
  };
  const queue = new AdmissionQueue<Call>(
    { admissionControl },
    { takesMs: 10, room: () => (free > 0 ? "any" : full), start },
    { refused: ({ name }) => refused.push(name), waited: () => {} },
  );
  /** The first letter of a name is the client. */
  const add = (names: string, cost = 1, changes: Partial<Caller> = {}): Call[] =>
    names.split(" ").map((name) => {
      const caller = { ...clientAt(`${name[0]}:1`), ...changes };
      const call = { name, cost, caller, startedMs: 0, untilMs: 1_000, link: undefined };
      queue.add(call, 0);
      return call;
    });
  const serve = (count: number, nowMs = 0): string => {
    free = count;
    queue.advance(nowMs);
    return started.splice(0).join(" ");
  };
  return { queue, add, serve, refused };
}

test("clients take turns by cost, each in its own order", () => {
  const { queue, add, serve } = fullQueue("none");
  add("a1 a2 a3", 7);
  add("b1 b2 b3 b4 b5 b6", 3);
  expect(queue.busiest?.name).toBe("b1");
  expect(serve(9)).toBe("a1 b1 b2 b3 a2 b4 b5 a3 b6");
  expect(queue.isIdle).toBe(true);
});

test("a light client passes the queue once in each round", () => {
  const { add, serve } = fullQueue("light");
  add("a1 a2 a3 a4", 5);
  add("b1 b2");
  expect(serve(0)).toBe("a1 b1");
  expect(serve(2)).toBe("b2 a2");
  add("b3");
  expect(serve(0)).toBe("b3");
});

test("clients that are light one by one cannot pass a full window for ever", () => {
  const { add, serve, queue } = fullQueue("light");
  for (let at = 0; at < 100; at++) {
    add("a");
    serve(0);
  }
  expect(queue.size).toBe(100 - admissionFigures.passesMax);
});

test("a stream of new connections starves nobody", () => {
  const { add, serve } = fullQueue("light");
  add("a1 a2 a3");
  let started = "";
  for (let at = 0; at < 1_000; at++) {
    add("x", 1, clientAt(`x:${at}`));
    if (at % (2 * admissionFigures.passesMax) === 0) started += serve(2);
  }
  expect(started).toContain("a3");
});

test("a host with many connections gets no more than a host with one", () => {
  const { add, serve } = fullQueue("none");
  for (let port = 0; port < 10; port++) add("a a a a a", 1, clientAt(`a:${port}`));
  add(Array(50).fill("b").join(" "));
  expect(serve(40).match(/b/g)).toHaveLength(20);
});

test("the JSON connections of one host are one client", () => {
  const { add, serve } = fullQueue("light");
  for (const port of [1, 2]) add(`a${port}`, 1, { ...clientAt(`a:${port}`), way: "json" });
  expect(serve(0)).toBe("a1");
});

test.for([0, 1, 2])("call %i of three can leave", (at) => {
  const { queue, add, serve } = fullQueue("none");
  queue.remove(add("a0 a1 a2")[at]!);
  add("a3");
  expect(serve(9)).toBe("a0 a1 a2 a3".replace(`a${at} `, ""));
});

test("a late call is refused, unless an earlier step of it may have had an effect", () => {
  const { add, serve, refused } = fullQueue("none");
  add("a1");
  add("a2", 1, { oneStepCall: undefined });
  expect([serve(1, 995), refused]).toEqual(["a2", ["a1"]]);
});

test("a client that is being refused gets fewer turns", () => {
  const { add, serve } = fullQueue("none");
  add("a0");
  serve(1, 995);
  serve(0);
  add("a1 a2");
  add("b1 b2 b3");
  expect(serve(5)).toBe("a1 b1 b2 b3 a2");
});

test.for([
  ["grpc", true],
  ["json", false],
] as const)("a client of %s that keeps missing deadlines is refused on arrival: %s", ([way, isRefused]) => {
  const { queue, add, serve, refused } = fullQueue("none");
  for (const nowMs of [995, 1_500]) {
    add("a", 1, { way });
    serve(1, nowMs);
    serve(0, nowMs);
  }
  const [late] = add("a1", 1, { way });
  queue.add({ ...late!, name: "a2", link: undefined }, 1_500);
  expect(refused.includes("a2")).toBe(isRefused);
});

test("with the feature off, all calls start in the order of their arrival", () => {
  const { add, serve } = fullQueue("none", false);
  add("a1 a2 a3 b1");
  expect(serve(4, 995)).toBe("a1 a2 a3 b1");
});
