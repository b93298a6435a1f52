/**
 * Each text field of each method gets a megabyte that grows when it is quoted or escaped. If this fails, one legal request ends a member
 * with a small heap.
 */
import { type DescField, type DescMessage, ScalarType } from "@bufbuild/protobuf";
import { expect, onTestFinished, test } from "vitest";
import { Crowd } from "../../cluster-test/scenarios/greedy/crowd.js";
import { fillBytes, fillers } from "../../cluster-test/scenarios/greedy/draw.js";
import { ProtoWriter } from "../../src/base/protobuf/protowire.js";
import { TestProcess } from "../support/processes/child-process.js";
import { memberArgs, planCluster, RunningMember } from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { schema } from "../support/schema.js";
import { isLongRun } from "../support/vitest/runs.js";

const depthMax = 2;
/** Other fields of these names get a short text, so that the request passes the first checks. It differs by filler, so no lock waits. */
const neededFields = ["key", "name", "user", "role"];

const isText = ({ scalar }: DescField): boolean =>
  scalar === ScalarType.STRING || scalar === ScalarType.BYTES;

/** The fields that lead from a message to each of its texts. */
function pathsOf(type: DescMessage, depth = 0): readonly (readonly DescField[])[] {
  return type.fields.flatMap((field) => {
    if (isText(field)) return [[field]];
    if (field.message === undefined || depth === depthMax) return [];
    return pathsOf(field.message, depth + 1).map((path) => [field, ...path]);
  });
}

function requestWith([field, ...inner]: readonly DescField[], text: Uint8Array): Uint8Array {
  const writer = new ProtoWriter(64);
  for (const other of field!.parent.fields)
    if (other !== field && other.oneof === undefined && isText(other) && neededFields.includes(other.name))
      writer.bytesField(other.number, Buffer.from(`short ${text[2]}`));
  writer.bytesFieldAlways(field!.number, inner.length === 0 ? text : requestWith(inner, text));
  return writer.finish();
}

async function startMember(): Promise<RunningMember> {
  const binary = requireOurBinary();
  const { members, directory } = await planCluster(1);
  const args = [...memberArgs(binary, members[0]!, members), `--audit-log=${directory.path}/audit.log`];
  const env = { NODE_OPTIONS: "--max-old-space-size=64" };
  const member = new RunningMember(members[0]!, new TestProcess(binary.path, args, { env }));
  onTestFinished(() => member.process.kill().then(directory.remove));
  await member.healthy();
  return member;
}

/** Those that answer once. The answer shows that the member has worked on the request. */
const methods = [...schema]
  .flatMap((type) => (type.kind === "service" ? type.methods : []))
  .filter(({ methodKind, input }) => methodKind === "unary" && pathsOf(input).length > 0);

/** Texts that are stored, nested, quoted in an error, parsed and searched for. A long run has all methods. */
const samples = ["Put", "RoleGrantPermission", "UserGrantRole", "MemberUpdate", "AuditSearch"];
const chosen = methods.filter(({ name }) => isLongRun || samples.includes(name));

test.for(chosen.map((method) => [`${method.parent.name}/${method.name}`, method] as const))(
  "%s",
  async ([, method]) => {
    const member = await startMember();
    for (const path of pathsOf(method.input))
      for (const filler of fillers.slice(1)) {
        // With the space, no text is a host name or a URL.
        const request = requestWith(
          path,
          Buffer.concat([Buffer.from("g "), Buffer.alloc(fillBytes, filler)]),
        );
        const burst = { method, token: "", connections: 1, calls: 1, requests: 1, reads: true };
        const crowd = new Crowd(member.url(""), { ...burst, next: () => request });
        await crowd.ended;
        crowd.close();
        expect(crowd.statuses.size, `no answer with a long ${path.map(({ name }) => name).join(".")}`).toBe(
          1,
        );
      }
    expect((await member.get("/livez")).status).toBe(200);
    expect(member.process.stderr.text).not.toContain("unexpected failure");
  },
);
