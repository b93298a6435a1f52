/** Compares every format with the output of etcdctl 3.7.1 for the same responses. */

import { describe, expect, test } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { ExitCode } from "../../src/cli/failure.js";
import type { Printable } from "../../src/cli/printers/printable.js";
import { loadPrinter } from "../../src/cli/printers/printer.js";
import type { Chunk } from "../../src/cli/standard-output.js";
import {
  AlarmResponse,
  DeleteRangeResponse,
  DowngradeInfo,
  HashKVResponse,
  Member,
  MemberAddResponse,
  MemberListResponse,
  PutResponse,
  RangeResponse,
  ResponseHeader,
  StatusResponse,
  TxnResponse,
} from "../../src/gen/etcdserver.js";

/** Copies each chunk, because the next may overwrite it. */
async function chunksOf(format: string, item: Printable, hex = false): Promise<Buffer[]> {
  const written: Buffer[] = [];
  const outChunks = (chunks: Iterable<Chunk>): void => {
    for (const chunk of chunks) written.push(Buffer.from(chunk));
  };
  (await loadPrinter(format, hex, { outChunks })).print(item);
  return written;
}

async function print(format: string, item: Printable, hex = false): Promise<string> {
  return Buffer.concat(await chunksOf(format, item, hex)).toString("utf8");
}

const header = {
  clusterId: 10144879847569953045n,
  memberId: 12428976124636271536n,
  revision: 3n,
  raftTerm: 2n,
};
const bytes = (text: string): Uint8Array => Buffer.from(text);
const kv = {
  key: bytes("a"),
  createRevision: 2n,
  modRevision: 3n,
  version: 2n,
  value: bytes("c"),
  lease: 0n,
};
const got: Printable = {
  kind: "get",
  response: newMessage(RangeResponse, { header, kvs: [kv], count: 1n }),
  valueOnly: false,
};
const headerJson =
  '"header":{"cluster_id":10144879847569953045,"member_id":12428976124636271536,"revision":3,"raft_term":2}';

test("a transaction with 200,000 keys and a table with as many rows are printed", async () => {
  const kvs = new Array(200_000).fill(kv);
  const response = newMessage(TxnResponse, {
    succeeded: true,
    responses: [{ response: { $case: "responseRange", value: newMessage(RangeResponse, { kvs }) } }],
  });
  const { length } = kvs;
  expect((await print("simple", { kind: "txn", response })).split("\n")).toHaveLength(2 * length + 3);
  const table: Printable = { kind: "rows", data: {}, header: ["a"], rows: kvs.map(() => ["b"]) };
  expect((await print("table", table)).split("\n")).toHaveLength(length + 5);
});

describe("get", () => {
  test("json omits zero values", async () => {
    expect(await print("json", got)).toBe(
      `{${headerJson},"kvs":[{"key":"YQ==","create_revision":2,"mod_revision":3,"version":2,"value":"Yw=="}],"count":1}\n`,
    );
    const nothing: Printable = {
      kind: "get",
      response: newMessage(RangeResponse, { header }),
      valueOnly: false,
    };
    expect(await print("json", nothing)).toBe(`{${headerJson}}\n`);
  });

  test("fields, with ids in decimal or hexadecimal", async () => {
    const rest = '"Key" : "a"\n"CreateRevision" : 2\n"ModRevision" : 3\n"Version" : 2\n"Value" : "c"\n';
    const end = '"More" : false\n"Count" : 1\n';
    expect(await print("fields", got)).toBe(
      `"ClusterID" : 10144879847569953045\n"MemberID" : 12428976124636271536\n"Revision" : 3\n"RaftTerm" : 2\n${rest}"Lease" : 0\n${end}`,
    );
    expect(await print("fields", got, true)).toBe(
      `"ClusterID" : 8cc9da78b36d1115\n"MemberID" : ac7c97ef0ec193b0\n"Revision" : 3\n"RaftTerm" : 2\n${rest}"Lease" : 0000000000000000\n${end}`,
    );
  });

  test("simple prints key and value, only the value, or both in hexadecimal", async () => {
    expect(await print("simple", got)).toBe("a\nc\n");
    expect(await print("simple", { ...got, valueOnly: true })).toBe("c\n");
    expect(await print("simple", got, true)).toBe("\\x61\n\\x63\n");
  });

  test("protobuf is the encoded response", async () => {
    const written = await chunksOf("protobuf", got);
    const hex = "0a1a0895a2b49b8bcff6e48c0110b0a786f6f0fda5beac0118032002120c0a01611002180320022a01632001";
    expect(Buffer.concat(written).toString("hex")).toBe(hex);
  });

  test("a format that does not support the response ends with exit code 4", async () => {
    await expect(print("table", got)).rejects.toMatchObject({
      exitCode: ExitCode.BadFeature,
      message: "table not supported as output format",
    });
    await expect(print("yaml", got)).rejects.toThrow("unsupported output format");
  });
});

test("put with the previous pair", async () => {
  const prevKv = { ...kv, modRevision: 2n, version: 1n, value: bytes("b") };
  const item: Printable = { kind: "put", response: newMessage(PutResponse, { header, prevKv }) };
  expect(await print("json", item)).toBe(
    `{${headerJson},"prev_kv":{"key":"YQ==","create_revision":2,"mod_revision":2,"version":1,"value":"Yg=="}}\n`,
  );
  expect(await print("simple", item)).toBe("OK\na\nb\n");
});

test("txn: every kind of response, and a nested one in json", async () => {
  const response = newMessage(TxnResponse, {
    header,
    succeeded: true,
    responses: [
      {
        response: {
          $case: "responsePut",
          value: newMessage(PutResponse, { header: newMessage(ResponseHeader, { revision: 9n }) }),
        },
      },
      { response: { $case: "responseRange", value: newMessage(RangeResponse, { kvs: [kv], count: 1n }) } },
      {
        response: {
          $case: "responseDeleteRange",
          value: newMessage(DeleteRangeResponse, { deleted: 1n, prevKvs: [kv] }),
        },
      },
      {
        response: {
          $case: "responseTxn",
          value: newMessage(TxnResponse, {
            responses: [{ response: { $case: "responsePut", value: newMessage(PutResponse) } }],
          }),
        },
      },
    ],
  });
  expect(await print("json", { kind: "txn", response })).toBe(
    `{${headerJson},"succeeded":true,"responses":[{"Response":{"response_put":{"header":{"revision":9}}}},` +
      '{"Response":{"response_range":{"kvs":[{"key":"YQ==","create_revision":2,"mod_revision":3,"version":2,"value":"Yw=="}],"count":1}}},' +
      '{"Response":{"response_delete_range":{"deleted":1,"prev_kvs":[{"key":"YQ==","create_revision":2,"mod_revision":3,"version":2,"value":"Yw=="}]}}},' +
      '{"Response":{"response_txn":{"responses":[{"Response":{"response_put":{}}}]}}}]}\n',
  );
  const flat = { ...response, responses: response.responses.slice(0, 3) };
  expect(await print("simple", { kind: "txn", response: flat })).toBe("SUCCESS\n\nOK\n\na\nc\n\n1\na\nc\n");
});

const members = newMessage(MemberListResponse, {
  header: { ...header, revision: 0n },
  members: [
    newMessage(Member, {
      ID: header.memberId,
      name: "default",
      peerURLs: ["http://127.0.0.1:23791"],
      clientURLs: ["http://127.0.0.1:23790"],
    }),
  ],
});

test("member list in all formats", async () => {
  const item: Printable = { kind: "memberList", response: members };
  expect(await print("simple", item)).toBe(
    "ac7c97ef0ec193b0, started, default, http://127.0.0.1:23791, http://127.0.0.1:23790, false\n",
  );
  expect(await print("json", item, true)).toBe(
    '{"header":{"cluster_id":"8cc9da78b36d1115","member_id":"ac7c97ef0ec193b0","raft_term":2},"members":[{"ID":"ac7c97ef0ec193b0","name":"default","peerURLs":["http://127.0.0.1:23791"],"clientURLs":["http://127.0.0.1:23790"]}]}\n',
  );
  expect(await print("table", item)).toBe(
    [
      "┌──────────────────┬─────────┬─────────┬────────────────────────┬────────────────────────┬────────────┐",
      "│        ID        │ STATUS  │  NAME   │       PEER ADDRS       │      CLIENT ADDRS      │ IS LEARNER │",
      "├──────────────────┼─────────┼─────────┼────────────────────────┼────────────────────────┼────────────┤",
      "│ ac7c97ef0ec193b0 │ started │ default │ http://127.0.0.1:23791 │ http://127.0.0.1:23790 │      false │",
      "└──────────────────┴─────────┴─────────┴────────────────────────┴────────────────────────┴────────────┘",
      "",
    ].join("\n"),
  );
});

test("membership changes as text, and in json with hexadecimal ids", async () => {
  const learner = newMessage(Member, { ID: 0xabcn, peerURLs: ["http://127.0.0.1:4"], isLearner: true });
  const response = newMessage(MemberAddResponse, {
    header: { ...header, revision: 0n },
    member: learner,
    members: [learner],
  });
  expect(await print("simple", { kind: "memberAdd", response })).toBe(
    "Member              abc added as learner to cluster 8cc9da78b36d1115\n",
  );
  const learnerJson = '{"ID":"abc","peerURLs":["http://127.0.0.1:4"],"isLearner":true}';
  expect(await print("json", { kind: "memberAdd", response }, true)).toBe(
    `{"header":{"cluster_id":"8cc9da78b36d1115","member_id":"ac7c97ef0ec193b0","raft_term":2},"member":${learnerJson},"members":[${learnerJson}]}\n`,
  );
  const words = {
    memberRemove: "removed from",
    memberUpdate: "updated in",
    memberPromote: "promoted in",
  } as const;
  for (const kind of ["memberRemove", "memberUpdate", "memberPromote"] as const) {
    expect(await print("simple", { kind, id: 0xabcn, response: members })).toBe(
      `Member              abc ${words[kind]} cluster 8cc9da78b36d1115\n`,
    );
  }
});

test("endpoint status with an active alarm", async () => {
  const response = newMessage(StatusResponse, {
    header: { clusterId: 12499579882375668459n, memberId: 6987771583291745523n, revision: 3n, raftTerm: 2n },
    version: "3.7.1",
    dbSize: 36864n,
    leader: 6987771583291745523n,
    raftIndex: 18n,
    raftTerm: 2n,
    raftAppliedIndex: 18n,
    errors: ["memberID:6987771583291745523 alarm:NOSPACE"],
    dbSizeInUse: 32768n,
    storageVersion: "3.7.0",
    dbSizeQuota: 40000n,
    downgradeInfo: newMessage(DowngradeInfo),
  });
  const item: Printable = { kind: "endpointStatus", items: [{ endpoint: "127.0.0.1:23890", response }] };
  expect(await print("simple", item)).toBe(
    "127.0.0.1:23890, 60f98d3b71ac64f3, 3.7.1, 3.7.0, 37 kB, 33 kB, 12%, 40 kB, true, false, 2, 18, 18, memberID:6987771583291745523 alarm:NOSPACE, , false\n",
  );
  expect(await print("json", item)).toBe(
    '[{"Endpoint":"127.0.0.1:23890","Status":{"header":{"cluster_id":12499579882375668459,"member_id":6987771583291745523,"revision":3,"raft_term":2},"version":"3.7.1","dbSize":36864,"leader":6987771583291745523,"raftIndex":18,"raftTerm":2,"raftAppliedIndex":18,"errors":["memberID:6987771583291745523 alarm:NOSPACE"],"dbSizeInUse":32768,"storageVersion":"3.7.0","dbSizeQuota":40000,"downgradeInfo":{}}}]\n',
  );
  const fields = (await print("fields", item)).trimEnd().split("\n");
  expect(fields).toContain('"Errors" : [memberID:6987771583291745523 alarm:NOSPACE]');
  const names = fields.map((line) => line.split(" : ")[0]!);
  expect(new Set(names).size, `each name once in ${names}`).toBe(names.length);
});

test("endpoint status tells the age of the newest backup where scripts do not stumble over it", async () => {
  const printAges = (format: string, ...ages: readonly (bigint | undefined)[]) => {
    const items = ages.map((ageSeconds, at) => ({
      endpoint: `e${at}`,
      response: newMessage(StatusResponse, ageSeconds === undefined ? {} : { backup: { ageSeconds } }),
    }));
    return print(format, { kind: "endpointStatus", items });
  };
  expect(await printAges("table", undefined)).not.toContain("BACKUP");
  const table = (await printAges("table", 3_661n, -1n, undefined))
    .split("\n")
    .map((line) => line.split("│").at(-2)?.trim());
  expect(table.filter((cell) => cell !== undefined)).toEqual(["BACKUP AGE", "1h1m1s", "no backup", ""]);
  expect(await printAges("simple", 5n)).toBe(await printAges("simple", undefined));
  expect(await printAges("json", 5n)).toContain('"backup":{"ageSeconds":5}');
  expect(await printAges("fields", 5n)).toContain('"BackupAgeSeconds" : 5\n');
});

test("a list without any endpoint that responded", async () => {
  expect(await print("json", { kind: "endpointStatus", items: [] })).toBe("null\n");
  expect(await print("simple", { kind: "endpointHealth", items: [] })).toBe("");
  expect(await print("table", { kind: "endpointHashKv", items: [] })).toBe(
    "┌──────────┬──────┬───────────────┐\n│ ENDPOINT │ HASH │ HASH REVISION │\n└──────────┴──────┴───────────────┘\n",
  );
});

test("endpoint health and hashkv", async () => {
  const items = [
    { endpoint: "127.0.0.1:1", health: true, took: "3.805341ms", error: "" },
    { endpoint: "127.0.0.1:2", health: false, took: "200.42445ms", error: "context deadline exceeded" },
  ];
  expect(await print("json", { kind: "endpointHealth", items })).toBe(
    '[{"endpoint":"127.0.0.1:1","health":true,"took":"3.805341ms"},{"endpoint":"127.0.0.1:2","health":false,"took":"200.42445ms","error":"context deadline exceeded"}]\n',
  );
  expect(await print("fields", { kind: "endpointHealth", items: items.slice(0, 1) })).toBe(
    '"Endpoint" : "127.0.0.1:1"\n"Health" : true\n"Took" : 3.805341ms\n"Error" : \n\n',
  );
  const response = newMessage(HashKVResponse, {
    header,
    hash: 2695939337,
    compactRevision: -1n,
    hashRevision: 3n,
  });
  expect(await print("json", { kind: "endpointHashKv", items: [{ endpoint: "e", response }] })).toBe(
    `[{"Endpoint":"e","HashKV":{${headerJson},"hash":2695939337,"compact_revision":-1,"hash_revision":3}}]\n`,
  );
});

test("alarms, and the response when there were none to disarm", async () => {
  const alarms = [{ memberID: 6987771583291745523n, alarm: 1 }];
  const item: Printable = { kind: "alarm", response: newMessage(AlarmResponse, { header, alarms }) };
  expect(await print("simple", item)).toBe("memberID:6987771583291745523 alarm:NOSPACE\n");
  expect(await print("json", item)).toBe(
    `{${headerJson},"alarms":[{"memberID":6987771583291745523,"alarm":1}]}\n`,
  );
  expect(await print("fields", item)).toContain(
    '"MemberID" : 6987771583291745523\n"AlarmType" : NOSPACE\n\n',
  );
  expect(await print("json", item, true)).toContain(
    '"member_id":"ac7c97ef0ec193b0","revision":3,"raft_term":2},"alarms":[{"memberID":"60f98d3b71ac64f3","alarm":1}]',
  );
  expect(await print("json", { kind: "alarm", response: newMessage(AlarmResponse) })).toBe("{}\n");
});

test("move-leader has a text output but no fields format", async () => {
  const item: Printable = { kind: "moveLeader", leader: 255n, target: 16n, response: { header } };
  expect(await print("simple", item)).toBe("Leadership transferred from ff to 10\n");
  expect(await print("json", item)).toBe(`{${headerJson}}\n`);
  await expect(print("fields", item)).rejects.toThrow("fields not supported as output format");
});

test("the permissions of a role", async () => {
  const perm = [
    { permType: 0, key: bytes("a"), rangeEnd: bytes("") },
    { permType: 1, key: bytes("a"), rangeEnd: bytes("c") },
    { permType: 2, key: bytes("dir/"), rangeEnd: bytes("dir0") },
    { permType: 2, key: bytes("z"), rangeEnd: bytes("\0") },
  ];
  const item: Printable = { kind: "roleGet", role: "r", response: { header, perm } };
  const both = "\t[dir/, dir0) (prefix dir/)\n\t[z, <open ended>\n";
  expect(await print("simple", item)).toBe(`Role r\nKV Read:\n\ta\n${both}KV Write:\n\t[a, c)\n${both}`);
  expect(await print("json", item)).toContain(
    '"perm":[{"key":"YQ=="},{"permType":1,"key":"YQ==","range_end":"Yw=="}',
  );
  expect(await print("fields", item)).toContain('"PermType" :  WRITE\n"Key" : "a"\n"RangeEnd" : "c"\n');
  const root: Printable = { kind: "roleGet", role: "root", response: { header, perm: [] } };
  const everything = "\t[, <open ended>\n";
  expect(await print("simple", root)).toBe(`Role root\nKV Read:\n${everything}KV Write:\n${everything}`);
});

test("a long list is printed with one write, not with a system call for each row", async () => {
  const writes = await chunksOf("simple", { kind: "rows", header: ["id"], rows: [["a"], ["b"]], data: {} });
  expect(writes.map(String)).toEqual(["ID\na\nb\n"]);
});
