/** Metrics have etcd's names and meanings, because dashboards and alerts depend on them. */

import { describe, expect } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import {
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from "../../../src/gen/etcdserver.js";
import { httpGet } from "../../support/clients/http-get.js";
import { RawClient } from "../../support/clients/raw-client.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import type { ServerBinary } from "../../support/processes/server-binary.js";
import { describeBinaries, type ProcessCase } from "./binaries.js";

const key = Buffer.from("a");

/**
 * Sends two puts, a range, a delete, a transaction with a put and a range, an invalid request and a
 * compaction.
 */
async function work(client: RawClient): Promise<void> {
  const put = newMessage(PutRequest, { key, value: Buffer.from("12345") });
  const range = newMessage(RangeRequest, { key });
  const kv = "/etcdserverpb.KV";
  await client.call(`${kv}/Put`, PutRequest, PutResponse, put);
  await client.call(`${kv}/Put`, PutRequest, PutResponse, put);
  await client.call(`${kv}/Range`, RangeRequest, RangeResponse, range);
  await client.call(
    `${kv}/DeleteRange`,
    DeleteRangeRequest,
    DeleteRangeResponse,
    newMessage(DeleteRangeRequest, { key }),
  );
  const success = [
    { request: { $case: "requestPut" as const, value: put } },
    { request: { $case: "requestRange" as const, value: range } },
  ];
  await client.call(`${kv}/Txn`, TxnRequest, TxnResponse, newMessage(TxnRequest, { success }));
  const empty = client.call(`${kv}/Put`, PutRequest, PutResponse, newMessage(PutRequest));
  await expect(empty).rejects.toMatchObject({ message: "etcdserver: key is not provided" });
  const compaction = newMessage(CompactionRequest, { revision: 3n, physical: true });
  await client.call(`${kv}/Compact`, CompactionRequest, CompactionResponse, compaction);
}

/** Returns the increase of each unlabelled series, or of those named with their labels. */
function growth(before: string, after: string): (series: string) => number {
  const valueIn = (text: string, series: string): number => {
    const line = text.split("\n").find((one) => one.startsWith(`${series} `));
    expect(line ?? series, series).toContain(" ");
    return Number(line!.slice(series.length + 1));
  };
  return (series) => valueIn(after, series) - valueIn(before, series);
}

async function countsOfWork(binary: ServerBinary): Promise<void> {
  await using cluster = await ProcessCluster.start(binary, { count: 1, extraArgs: ["--metrics=extensive"] });
  const [member] = cluster.members;
  const scrape = async (): Promise<string> => (await httpGet(member!.url("/metrics"))).body;
  const client = await RawClient.connect(member!.url("").replace(/^http:\/\//, ""));
  // A series with labels exists from its first call on.
  await client.count("a");
  const before = await scrape();
  await work(client);
  const grew = growth(before, await scrape());
  expect({
    put: grew("etcd_mvcc_put_total"),
    delete: grew("etcd_mvcc_delete_total"),
    txn: grew("etcd_mvcc_txn_total"),
    putBytes: grew("etcd_debugging_mvcc_total_put_size_in_bytes"),
    compactions: grew("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count"),
    slices: grew("etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_count"),
    leaders: grew("etcd_server_leader_changes_seen_total"),
    failed: grew("etcd_server_proposals_failed_total"),
  }).toEqual({ put: 3, delete: 1, txn: 1, putBytes: 18, compactions: 1, slices: 1, leaders: 0, failed: 0 });
  const calls = (name: string, method: string, code = ""): number =>
    grew(
      code === ""
        ? `grpc_server_${name}{grpc_method="${method}",grpc_service="etcdserverpb.KV",grpc_type="unary"}`
        : `grpc_server_${name}{grpc_code="${code}",grpc_method="${method}",grpc_service="etcdserverpb.KV",grpc_type="unary"}`,
    );
  expect([calls("started_total", "Put"), calls("handled_total", "Put", "OK")]).toEqual([3, 2]);
  expect(calls("handled_total", "Put", "InvalidArgument")).toBe(1);
  expect(calls("handling_seconds_count", "Put")).toBe(3);
  expect([calls("msg_received_total", "Txn"), calls("msg_sent_total", "Txn")]).toEqual([1, 1]);
  expect(grew("etcd_mvcc_range_total")).toBeGreaterThanOrEqual(2);
  // A range inside a transaction does not count.
  expect(grew('etcd_server_range_duration_seconds_count{success="true"}')).toBe(1);
  expect(grew('etcd_server_client_requests_total{client_api_version="unknown",type="unary"}')).toBe(7);
  expect(grew("etcd_network_client_grpc_received_bytes_total")).toBeGreaterThan(20);
  expect(grew("etcd_network_client_grpc_sent_bytes_total")).toBeGreaterThan(20);
  client.close();
}

const cases: readonly ProcessCase[] = [
  { title: "requests are counted like in etcd", since: [3, 6], run: countsOfWork },
];

describe("/metrics", () => describeBinaries(cases));
