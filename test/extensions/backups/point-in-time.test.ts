/** If this fails, a restore to a revision or time brings back another state than the cluster had then. */

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { bytesToLatin1, utf8Bytes } from "../../../src/base/bytes.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { encodeLeaseGrant, encodeLeaseId } from "../../../src/core/apply/lease-requests.js";
import type { ReplicatedState } from "../../../src/core/member/replicated-state.js";
import { decodeKeyValue } from "../../../src/core/mvcc/codec.js";
import { wholeRange } from "../../../src/core/mvcc/requests.js";
import { endOfLog } from "../../../src/extensions/backups/log-end.js";
import {
  AuthUserAddRequest,
  CompactionRequest,
  DeleteRangeRequest,
  PutRequest,
  TxnRequest,
} from "../../../src/gen/etcdserver.js";
import { ArchivedMember, restored } from "../../support/fakes/archived-member.js";
import { makeTempDir } from "../../support/temp-dir.js";
import { runs } from "../../support/vitest/runs.js";

type Step =
  | { readonly kind: "put" | "putTwo" | "delete"; readonly key: string; readonly lease: number }
  | { readonly kind: "grant" | "revoke"; readonly lease: number }
  | { readonly kind: "user"; readonly name: string }
  | { readonly kind: "compact" | "snapshot" | "restart" };

const key = fc.constantFrom("a", "b", "c", "d");
const lease = fc.integer({ min: 0, max: 3 });
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 12, arbitrary: fc.record({ kind: fc.constantFrom("put", "putTwo", "delete"), key, lease }) },
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constantFrom("grant", "revoke"), lease: fc.integer({ min: 1, max: 3 }) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("user"), name: fc.constantFrom("u", "v", "w") }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constantFrom("compact", "snapshot", "restart") }) },
);

/** What clients see of a cluster, in plain values. */
interface Content {
  /** Key → value, version and lease. */
  readonly keys: Readonly<Record<string, string>>;
  readonly leases: readonly number[];
  readonly users: readonly string[];
}

/** The same cluster without any of our code. */
class Model {
  revision = 1;
  private readonly keys = new Map<string, { value: string; version: number; lease: number }>();
  private readonly leases = new Set<number>();
  private readonly users = new Set<string>();

  take(step: Step): void {
    switch (step.kind) {
      case "put":
      case "putTwo":
        if (step.lease > 0 && !this.leases.has(step.lease)) return;
        this.revision++;
        this.put(step.key, step.lease);
        if (step.kind === "putTwo") this.put(`${step.key}2`, 0);
        return;
      case "delete":
        if (this.keys.delete(step.key)) this.revision++;
        return;
      case "grant":
        this.leases.add(step.lease);
        return;
      case "revoke": {
        const owned = [...this.keys].filter(([, { lease }]) => lease === step.lease);
        for (const [key] of owned) this.keys.delete(key);
        if (owned.length > 0) this.revision++;
        this.leases.delete(step.lease);
        return;
      }
      case "user":
        this.users.add(step.name);
    }
  }

  content(): Content {
    const keys = [...this.keys].sort(([a], [b]) => (a < b ? -1 : 1));
    return {
      keys: Object.fromEntries(
        keys.map(([key, { value, version, lease }]) => [key, `${value} ${version} ${lease}`]),
      ),
      leases: [...this.leases].sort(),
      users: [...this.users].sort(),
    };
  }

  private put(key: string, lease: number): void {
    const version = (this.keys.get(key)?.version ?? 0) + 1;
    this.keys.set(key, { value: `at ${this.revision}`, version, lease });
  }
}

function contentOf({ mvcc, leases, auth }: ReplicatedState): Content {
  const all = { ...wholeRange, key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
  const pairs = mvcc.range(all).kvs.map(decodeKeyValue);
  return {
    keys: Object.fromEntries(
      pairs.map(({ key, value, version, lease }) => [
        bytesToLatin1(key),
        `${bytesToLatin1(value)} ${version} ${lease}`,
      ]),
    ),
    leases: [1, 2, 3].filter((id) => leases.find(BigInt(id)) !== undefined),
    users: auth.userNames(),
  };
}

function putRequest(key: string, revision: number, lease: number) {
  return newMessage(PutRequest, {
    key: utf8Bytes(key),
    value: utf8Bytes(`at ${revision}`),
    lease: BigInt(lease),
  });
}

async function take(member: ArchivedMember, step: Step, next: number): Promise<void> {
  switch (step.kind) {
    case "put":
      return member.apply("Put", PutRequest.encode(putRequest(step.key, next, step.lease)).finish());
    case "putTwo": {
      const puts = [putRequest(step.key, next, step.lease), putRequest(`${step.key}2`, next, 0)];
      const success = puts.map((value) => ({ request: { $case: "requestPut" as const, value } }));
      return member.apply("Txn", TxnRequest.encode(newMessage(TxnRequest, { success })).finish());
    }
    case "delete":
      return member.apply(
        "DeleteRange",
        DeleteRangeRequest.encode(newMessage(DeleteRangeRequest, { key: utf8Bytes(step.key) })).finish(),
      );
    case "grant":
      return member.apply("LeaseGrant", encodeLeaseGrant({ id: BigInt(step.lease), ttlSeconds: 60 }));
    case "revoke":
      return member.apply("LeaseRevoke", encodeLeaseId(BigInt(step.lease)));
    case "user": {
      const request = newMessage(AuthUserAddRequest, { name: step.name, hashedPassword: "aGFzaA==" });
      return member.apply("AuthUserAdd", AuthUserAddRequest.encode(request).finish());
    }
    case "compact":
      return member.apply(
        "Compaction",
        CompactionRequest.encode(
          newMessage(CompactionRequest, { revision: BigInt(member.revision) }),
        ).finish(),
      );
    case "snapshot":
      return member.snapshot();
    case "restart": {
      await member.restart();
      const end = await endOfLog(await member.archive.backups(member.nowMs), member.archive);
      if (end !== undefined) await member.archiver.begin(end.backup, end.last, member.label);
    }
  }
}

test("a restore brings back the keys, leases and users of any revision and time", async () => {
  const property = fc.property(
    fc.array(step, { minLength: 1, maxLength: 60 }),
    fc.nat(),
    async (steps, choice) => {
      await using directory = await makeTempDir("archive-run");
      const member = await ArchivedMember.start(directory.path);
      const model = new Model();
      const byRevision = new Map<number, Content>();
      const byTime: (readonly [timeMs: number, content: Content])[] = [];
      const note = (): void => {
        byRevision.set(model.revision, model.content());
        byTime.push([member.nowMs, model.content()]);
      };
      await member.snapshot();
      note();
      for (const [at, step] of steps.entries()) {
        member.requestMs = at % 3 === 0 ? 1_000 : 0;
        await take(member, step, model.revision + 1);
        model.take(step);
        expect(member.revision).toBe(model.revision);
        note();
      }
      await member.rest();
      await member.archiver.stop();
      expect(member.failures).toEqual([]);
      const [revision, atRevision] = [...byRevision][choice % byRevision.size]!;
      expect(contentOf(await restored(directory.path, { kind: "revision", revision }))).toEqual(atRevision);
      const [timeMs] = byTime[choice % byTime.length]!;
      const atTime = byTime.findLast(([ms]) => ms <= timeMs)![1];
      expect(contentOf(await restored(directory.path, { kind: "time", timeMs }))).toEqual(atTime);
      expect(contentOf(await restored(directory.path, { kind: "newest" }))).toEqual(model.content());
    },
  );
  await fc.assert(property, { numRuns: runs(60) });
});
