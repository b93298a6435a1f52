import { describe, expect, test } from "vitest";
import type { MemberChange } from "../../../src/core/membership/change.js";
import type { LearnerPlan, MemberRecord } from "../../../src/core/membership/member-record.js";
import { changeText, firstRecord, recordAfter } from "../../../src/core/membership/self-managed-record.js";
import type { JoinRequest } from "../../../src/core/self-managed/join.js";
import {
  type Findings,
  type JoinStep,
  joinStep,
  memberChangeOf,
  type UpkeepStep,
  upkeepSteps,
} from "../../../src/core/self-managed/leader-steps.js";
import { changeRefusal, type ManagedCluster, sizeRefusal } from "../../../src/core/self-managed/size.js";
import type { LifecycleEntry } from "../../../src/gen/lifecycle.js";

const urlsOf = (name: string): string[] => [`http://${name}:2380`];

/** Carries out each step at once. */
class Cluster implements ManagedCluster {
  members: MemberRecord[] = [];
  readonly plans = new Map<bigint, LearnerPlan>();
  readonly initialMembers = ["m0", "m1", "m2"].map((name) => ({ name, peerUrls: urlsOf(name) }));
  readonly excluded = [];
  readonly withEntries = new Set<bigint>();
  record;
  nowMs = 0;
  private readonly running = new Set<bigint>();
  private lastId = 0n;

  constructor(names = "m0 m1 m2") {
    for (const name of names.split(" ")) this.add(name).start(name);
    this.record = firstRecord(this.members.length, this.members.length);
  }

  isReachable = (id: bigint): boolean => this.running.has(id);

  at(name: string): MemberRecord {
    return this.members.find(({ peerUrls }) => peerUrls[0] === urlsOf(name)[0])!;
  }

  add(name: string): this {
    this.members.push({
      id: ++this.lastId,
      name: "",
      peerUrls: urlsOf(name),
      isLearner: true,
      clientUrls: [],
    });
    return this;
  }

  start(name: string, isLearner = false): this {
    const { id } = Object.assign(this.at(name), { name, isLearner });
    if (!isLearner) this.plans.delete(id);
    this.running.add(id);
    return this;
  }

  stop(...names: string[]): this {
    for (const name of names) this.running.delete(this.at(name).id);
    return this;
  }

  log(step: LifecycleEntry["step"]): this {
    this.record = recordAfter(this.record, { firstSize: 0, firstFileSize: 0, step }, this.members);
    return this;
  }

  scale(value: number): this {
    return this.log({ $case: "scale", value });
  }

  ask(name: string, more: Partial<JoinRequest> = {}): string {
    const request = {
      clusterId: 1n,
      token: "",
      name,
      peerUrls: urlsOf(name),
      disk: "empty" as const,
      formerId: 0n,
      nonce: "a",
      ...more,
    };
    return this.run(() => joinStep(request, this, (id) => this.withEntries.has(id)), request);
  }

  upkeep(found: Partial<Findings> = {}): string {
    return this.run(
      () => upkeepSteps(this, { fileSize: undefined, corrupt: [], stalled: undefined, ...found })[0],
    );
  }

  private run(next: () => JoinStep | UpkeepStep | undefined, { nonce = "", name = "" } = {}): string {
    const told: string[] = [];
    for (let step = next(); step !== undefined; step = next()) {
      if (step.kind === "wait") return [...told, step.reason].join("; ");
      if (step.kind === "admitted") return [...told, `admitted as ${step.memberId}`].join("; ");
      if (step.kind === "grant") this.log({ $case: "grant", value: { member: step.memberId, nonce, name } });
      else if (step.kind === "shrunk") this.log({ $case: "shrunk", value: this.record.size });
      else {
        const { change } = step;
        told.push(changeText(change).split(",")[0]!);
        this.log({ $case: "change", value: change });
        this.members = this.members.filter(({ id }) => id !== change.member);
        if ("peerUrls" in (memberChangeOf(change) ?? {}))
          this.add(change.name).plans.set(this.lastId, { replaces: 0n });
      }
    }
    return told.join("; ");
  }
}

const five = (): Cluster => new Cluster("m0 m1 m2 m3 m4");

describe("a process that asks to join", () => {
  test("replaces its wiped member, and gets the same id when it asks again", () => {
    const cluster = new Cluster().stop("m1");
    expect(cluster.ask("m1")).toBe("replacing m1; admitted as 4");
    expect(cluster.ask("m1")).toBe("admitted as 4");
  });

  test("never gets the id of another process, or one that has acknowledged entries", () => {
    const cluster = new Cluster().stop("m1");
    cluster.ask("m1");
    cluster.log({ $case: "grant", value: { member: 4n, nonce: "b", name: "m1" } });
    expect(cluster.ask("m1", { nonce: "b" })).toBe("removing the learner m1; adding m1; admitted as 5");
    cluster.withEntries.add(5n);
    expect(cluster.ask("m1", { nonce: "b" })).toMatch(/admitted as 6$/);
  });

  test("replaces no member that is connected, or that has another name or URL", () => {
    const cluster = new Cluster();
    expect(cluster.ask("m1")).toBe("another process is still connected as m1");
    cluster.stop("m1");
    expect(cluster.ask("m1", { peerUrls: urlsOf("x") })).toMatch(/^its name or peer URL belongs to m1/);
    expect(cluster.ask("x", { peerUrls: urlsOf("m1") })).toMatch(/^its name or peer URL belongs to m1/);
  });

  test("joins only up to the size, and one at a time", () => {
    const cluster = new Cluster();
    expect(cluster.ask("m3")).toMatch(/^the cluster has its size of 3/);
    expect(cluster.scale(5).ask("m3")).toBe("adding m3; admitted as 4");
    expect(cluster.ask("m4")).toMatch(/one at a time, and m3 is still a learner$/);
    expect(cluster.start("m3").ask("m4")).toBe("adding m4; admitted as 5");
  });

  test("makes no quorum of later members, as after one of them was forced", () => {
    const cluster = new Cluster("m4").scale(5);
    expect(cluster.ask("m3")).toMatch(/^2 of 2 members would be a quorum/);
    expect(cluster.ask("m0")).toMatch(/^adding m0/);
  });

  test("is rebuilt at most once an hour, which holds up no wiped member", () => {
    const cluster = new Cluster().stop("m1");
    expect(cluster.ask("m1", { disk: "damaged" })).toBe("rebuilding m1; admitted as 4");
    cluster.start("m1").stop("m2").nowMs = 60 * 60_000 - 1;
    expect(cluster.ask("m2", { disk: "damaged" })).toMatch(/^m1 was rebuilt less than an hour ago/);
    expect(cluster.upkeep({ corrupt: [1n] })).toMatch(/^m0 is not rebuilt: m1 was rebuilt/);
    expect(cluster.ask("m2")).toMatch(/^replacing m2/);
    cluster.start("m2").nowMs++;
    expect(cluster.upkeep({ corrupt: [1n] })).toBe("rebuilding m0");
  });

  test("starts as an operator's learner, which a wipe does not turn into a voter", () => {
    const cluster = new Cluster().add("m3");
    expect(cluster.ask("m3")).toBe("admitted as 4");
    expect(cluster.start("m3", true).stop("m3").ask("m3")).toMatch(/^an operator has added this learner/);
  });
});

describe("the size", () => {
  test("removes the last names in their natural order", () => {
    expect(new Cluster("m10 m0 m9 m1 m2").scale(3).upkeep()).toBe("removing m10; removing m9");
  });

  test("first removes the surplus member that is down, which is not replaced", () => {
    const cluster = five().stop("m3").scale(3);
    expect(cluster.ask("m3")).toBe("it is beyond the size of 3");
    expect(cluster.upkeep()).toBe("removing m3; removing m4");
  });

  test("keeps healthy surplus members until a remaining one has its vote again", () => {
    const cluster = five().stop("m1").scale(3);
    cluster.ask("m1");
    expect(cluster.upkeep()).toMatch(/^shrinking to 3 waits: .* m1 is still a learner/);
    expect(cluster.start("m1").upkeep()).toBe("removing m4; removing m3");
  });

  test("knows the name of a voter that has not published it yet", () => {
    const cluster = five().stop("m1", "m4");
    cluster.ask("m1");
    Object.assign(cluster.start("m1").at("m1"), { name: "" });
    cluster.ask("m4");
    expect(cluster.scale(3).upkeep()).toBe("removing m4; removing m3");
  });

  test("stops shrinking when the remaining members lose their quorum", () => {
    expect(five().scale(3).stop("m0", "m1").upkeep()).toMatch(/^shrinking to 3 waits: .* start m0, m1 first/);
  });

  test("removes nobody for silence, or for a member that an operator adds", () => {
    const cluster = five().stop("m3", "m4");
    expect(cluster.upkeep({ fileSize: 5 })).toBe("");
    expect(cluster.upkeep({ fileSize: 3 })).toMatch(/^adopting the size 3 .*; removing m4; removing m3$/);
    expect(cluster.add("a").start("a").upkeep({ fileSize: 3 })).toBe("");
    cluster.stop("m1").ask("m1");
    expect(cluster.ask("m1", { nonce: "b" })).toMatch(/adding m1; admitted/);
  });

  test("of `member scale` holds until the file changes", () => {
    const cluster = new Cluster().scale(5);
    expect(cluster.upkeep({ fileSize: 3 })).toBe("");
    expect(cluster.upkeep({ fileSize: 4 })).toMatch(/^the size 4 in --cluster-size-file is refused/);
    expect(cluster.record.size).toBe(5);
  });

  test.each([
    [0, new Cluster(), "at least 1"],
    [4, new Cluster(), "must be odd"],
    [7, new Cluster(), "4 of 7 members would be a quorum"],
    [3, new Cluster("a b m0 m1 m2"), "2 of 3 members would be a quorum"],
    [1, new Cluster().stop("m0"), "start m0 first"],
  ])("%i is refused", (size, cluster, reason) => {
    expect(sizeRefusal(size, cluster)).toContain(reason);
  });
});

describe("an operator's change", () => {
  const add = (name: string, isLearner: boolean, replaces?: bigint): MemberChange => ({
    kind: "add",
    peerUrls: urlsOf(name),
    isLearner,
    plan: replaces === undefined ? undefined : { replaces },
  });
  const planned = new Cluster().add("a");
  planned.plans.set(4n, { replaces: 3n });

  test.each<[string, Cluster, MemberChange]>([
    ["a voter", new Cluster("m0 a"), add("b", false)],
    ["a learner with a plan", new Cluster("m0 a"), add("b", true, 0n)],
    ["a promotion", new Cluster("m0 a").add("b"), { kind: "promote", id: 3n }],
    ["a replacement", new Cluster("m0 m1 a"), add("b", true, 1n)],
    ["a replacement beside one that is under way", planned, add("b", true, 1n)],
    ["a removal", new Cluster("m0 m1 a b"), { kind: "remove", id: 1n }],
  ])("makes no quorum of later members by %s", (_what, cluster, change) => {
    expect(changeRefusal(change, cluster)).toMatch(/^2 of 3 members would be a quorum/);
  });

  test.each<[string, Cluster, MemberChange]>([
    ["add a learner", new Cluster("m0 a"), add("b", true)],
    ["replace the only member", new Cluster("m0"), add("a", true, 1n)],
    ["replace one initial member", new Cluster(), add("a", true, 1n)],
    ["replace a later member where the rule is broken", new Cluster("m0 a b"), add("c", true, 2n)],
    ["add an initial member there", new Cluster("a b c"), add("m0", false)],
  ])("may %s", (_what, cluster, change) => {
    expect(changeRefusal(change, cluster)).toBeUndefined();
  });
});
