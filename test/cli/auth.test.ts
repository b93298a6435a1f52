/**
 * Runs the same command lines about users and roles with our program and a real etcdctl, each on its own server,
 * because they change it. The outputs must be identical.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type RealEtcd, startEtcd } from "../client/real-etcd.js";
import { type Outcome, run } from "../support/fakes/fake-host.js";
import { cases } from "../support/vitest/runs.js";
import { startQuorate } from "./one-quorate.js";
import { comparable, comparableParts, etcdctl, reason } from "./real-etcdctl.js";

const formats = cases(["simple", "json"], ["fields", "protobuf", "table"]);

/** Removes ids, which differ between the servers, and the questions, which etcdctl prints to standard output. */
function withoutIds(outcome: Outcome, format: string) {
  const { exitCode, out, error } = comparableParts(outcome);
  const questions = /^(Password|Password of .*|Type password of .*): \n/gm;
  const ids = /(?<=(cluster_id|member_id|ClusterID|MemberID)" ?: ?)[0-9a-f]+/g;
  const text = out.replace(questions, "").replace(ids, "…");
  const shown = error.replace(questions, "").replace(/^stty: .*\n/gm, "");
  return {
    exitCode,
    out: format === "protobuf" ? withoutHeader(text) : text,
    error: shown.replace(/127\.0\.0\.1:\d+/g, "…"),
  };
}

/** Removes the header of an encoded response: its tag, its length and its content, which begins with byte 8. */
function withoutHeader(text: string): string {
  const at = text.indexOf("\b") - 2;
  return at < 0 ? text : text.slice(0, at) + text.slice(at + 2 + text.charCodeAt(at + 1));
}

describe.skipIf(!comparable)(`on etcd and on quorate, compared with etcdctl on etcd${reason}`, () => {
  let onEtcd: RealEtcd;
  let onQuorate: RealEtcd;
  let theirs: RealEtcd;
  beforeAll(async () => {
    [onEtcd, onQuorate, theirs] = await Promise.all([startEtcd(), startQuorate(), startEtcd()]);
  });
  afterAll(() => Promise.all([onEtcd, onQuorate, theirs].map((server) => server?.stop())));

  async function compare(line: string, stdin?: string, format = "simple"): Promise<void> {
    const argv = [...line.split(" ").map((word) => (word === "''" ? "" : word)), "-w", format];
    const ours = ({ endpoint }: RealEtcd): Promise<Outcome> =>
      run([`--endpoints=${endpoint}`, ...argv], stdin === undefined ? {} : { stdin });
    const outcomes = await Promise.all([
      etcdctl([`--endpoints=${theirs.endpoint}`, ...argv], stdin),
      ours(onEtcd),
      ours(onQuorate),
    ]);
    const [expected, etcd, quorate] = outcomes.map((outcome) => withoutIds(outcome, format));
    expect({ line, etcd, quorate }).toEqual({ line, etcd: expected, quorate: expected });
  }

  test.each(formats)("users and roles with -w %s", async (format) => {
    for (const line of [
      "role add r",
      "role add r",
      "role grant-permission r read k",
      "role grant-permission r write a b",
      "role grant-permission r READWRITE dir/ --prefix",
      "role grant-permission r read z --from-key",
      "role grant-permission r read '' --prefix",
      "role grant-permission r write ''",
      "role grant-permission r read b a",
      "role get r",
      "role get r --hex",
      "role get nobody",
      "role revoke-permission r k",
      "role revoke-permission r k",
      "role revoke-permission r a b",
      "role revoke-permission r dir/ --prefix",
      "role revoke-permission r z --from-key",
      "role revoke-permission r '' --prefix",
      "role list",
      "user add u:p:q",
      "user add u:p:q",
      "user add v --new-user-password p",
      "user add w:x --no-password",
      "user list",
      "user grant-role u r",
      "user grant-role u r",
      "user grant-role u nothing",
      "user get u",
      "user get u --detail",
      "user get nobody",
      "user revoke-role u r",
      "user revoke-role u r",
      "auth status",
      "user delete u",
      "user delete v",
      "user delete w:x",
      "user delete w:x",
      "role delete r",
      "role delete r",
      "role list",
      "user list",
    ]) {
      await compare(line, undefined, format);
    }
  });

  test.each([
    "user add",
    "user add a b",
    "user add :p",
    "user delete",
    "user get",
    "user list x",
    "user passwd",
    "user grant-role a",
    "user revoke-role a",
    "role add",
    "role delete",
    "role get",
    "role list x",
    "role grant-permission r read",
    "role grant-permission r all k",
    "role grant-permission r read k --prefix --from-key",
    "role grant-permission r read k l --prefix",
    "role grant-permission r read k l --from-key",
    "role grant-permission r read '' --prefix --from-key",
    "role revoke-permission r",
    "auth enable x",
    "auth disable x",
    "auth status x",
  ])("bad arguments: %s", (line) => compare(line));

  test("a new password comes from two questions or from a word of standard input", async () => {
    for (const [line, stdin] of [
      ["user add asked", " secret \nsecret\n"],
      ["user add other", "secret\nSecret\n"],
      ["user add other", "\n"],
      ["user add piped --interactive=false", "  secret word\n"],
      ["user passwd asked", "new\r\nnew\r\n"],
      ["user passwd piped --interactive=false", "new"],
      ["user passwd nobody", "new\nnew\n"],
      ["user list", ""],
      ["user delete asked", ""],
      ["user delete piped", ""],
    ] as const) {
      await compare(line, stdin);
    }
  });

  test("authentication from its start to its end", async () => {
    for (const [line, stdin] of [
      ["auth enable"],
      ["user add root:secret"],
      ["get k --user root:wrong"],
      ["auth enable"],
      ["auth enable --user root:secret"],
      ["auth status"],
      ["get k"],
      ["get k --auth-jwt-token unknown"],
      ["lease list"],
      ["lease keep-alive --once 12"],
      ["lock l true"],
      ["elect e -l"],
      ["elect e v"],
      ["member list"],
      ["endpoint status"],
      ["endpoint health"],
      ["txn", "\nput k v\n\n\n"],
      ["watch k"],
      // Each wrong password makes the next log-in of the user wait longer, until a right one. So they take turns.
      ["get k --user nobody:secret"],
      ["get k --user root", "wrong\n"],
      ["get k --user root:wrong"],
      ["get k --user root:secret"],
      ["get k --user root:"],
      ["lease list --user root:wrong"],
      ["lease grant 10 --user root:wrong"],
      ["get k --user root --password secret"],
      ["lock l true --user root:wrong"],
      ["elect e -l --user root:wrong"],
      ["get k --user root", "secret\n"],
      ["endpoint status --user root:wrong"],
      ["endpoint health --user root:wrong"],
      ["role get root --user root:secret"],
      ["defrag --user root:wrong"],
      ["watch k --user root:wrong"],
      ["user add u --user root", "asked\nasked\nsecret\n"],
      ["user add u --interactive=false --user root", "asked\nsecret\n"],
      ["get k --user u:asked"],
      ["put k v --user u:asked"],
      ["watch k --user u:asked"],
      ["user get u --user u:asked"],
      ["user get root --user u:asked"],
      ["user list --user u:asked"],
      ["user delete root --user root:secret"],
      ["user passwd u --user root:secret", "changed\nchanged\n"],
      ["get k --user u:asked"],
      ["user add n --no-password --user root:secret"],
      ["get k --user n:secret"],
      ["auth disable --user u:changed"],
      ["auth disable --user root:secret"],
      ["auth disable"],
      ["get k --user root:secret"],
    ] as const) {
      await compare(line, stdin);
    }
  });
});
