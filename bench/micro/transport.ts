/**
 * Empty unary calls to our gRPC server and to that of @grpc/grpc-js: 100 at a time over 10 connections, then one at a time.
 * Each server runs in a child process, so that its CPU time can be read. The calls come from this process, by our client.
 *
 * The first case has its own loop, which starts a call as soon as one of the 100 ends. The package `benchmark` would wait
 * for all of them.
 */
import { type ChildProcess, fork } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { Server, ServerCredentials, type ServerUnaryCall, type sendUnaryData } from "@grpc/grpc-js";
import { silentLogger } from "../../src/base/logger.js";
import { connectGrpc, type GrpcChannel } from "../../src/http2/client/client.js";
import { GrpcService } from "../../src/http2/grpc/grpc-service.js";
import { RpcStatus, StatusCode } from "../../src/http2/rpc.js";
import { GrpcServer } from "../../src/http2/server/server.js";
import { memoryOfProcess } from "../../src/server/process/process-memory.js";
import { repositoryRoot } from "../../test/support/processes/server-binary.js";
import { type Figure, type Timing, timeAsync } from "../harness/timing.js";

const path = "/etcdserverpb.KV/Range";
const empty = Buffer.alloc(0);
const lanes = 100;
const manyCalls = 50_000;
const kinds = ["ours", "grpc-js"] as const;
type Kind = (typeof kinds)[number];
/** With this argument the file runs as the server. */
const childMark = "--serve=";

async function serveOurs(): Promise<number> {
  const same = (bytes: Uint8Array): Uint8Array => bytes;
  const server = new GrpcServer(
    {
      service: new GrpcService(
        {
          methods: [{ kind: "unary", path, decode: same, encode: same, handle: () => empty }],
          mapError: (error) => new RpcStatus(StatusCode.Internal, String(error)),
          receiveBytesMax: 2 * 1024 * 1024,
        },
        undefined,
      ),
      http: (_request, response) => response.end(),
      endpoint: "client",
      tls: undefined,
      holdsProcess: true,
      concurrentStreamsMax: 10_000,
      keepaliveMinTimeMs: 5_000,
      limitsPingsOverTls: false,
      keepaliveIntervalMs: 7_200_000,
      keepaliveTimeoutMs: 20_000,
    },
    { log: silentLogger, memory: memoryOfProcess() },
  );
  return (await server.listen({ host: "127.0.0.1", port: 0 })).port;
}

function serveGrpcJs(): Promise<number> {
  const same = (bytes: Buffer): Buffer => bytes;
  const codecs = {
    requestSerialize: same,
    requestDeserialize: same,
    responseSerialize: same,
    responseDeserialize: same,
  };
  const server = new Server();
  server.addService(
    { Range: { path, requestStream: false, responseStream: false, ...codecs } },
    { Range: (_call: ServerUnaryCall<Buffer, Buffer>, done: sendUnaryData<Buffer>) => done(null, empty) },
  );
  return promisify(server.bindAsync).call(server, "127.0.0.1:0", ServerCredentials.createInsecure());
}

/** In the child process: serves, and answers each message of the parent with the CPU time used so far. */
async function serve(kind: Kind): Promise<void> {
  const port = kind === "ours" ? await serveOurs() : await serveGrpcJs();
  process.on("message", () => {
    const { user, system } = process.cpuUsage();
    process.send!({ cpuUs: user + system });
  });
  process.on("disconnect", () => process.exit(0));
  process.send!({ port });
}

function answerOf(child: ChildProcess): Promise<Record<string, number>> {
  return new Promise((resolve) =>
    child.once("message", (answer) => resolve(answer as Record<string, number>)),
  );
}

async function cpuUs(child: ChildProcess): Promise<number> {
  child.send("cpu");
  return (await answerOf(child)).cpuUs!;
}

function call(channel: GrpcChannel): Promise<unknown> {
  return channel.unary(path, empty, { timeoutMs: undefined, metadata: {} });
}

/** Makes `calls` calls, `lanes` at a time. Returns their latencies in µs, sorted. */
async function load(channels: readonly GrpcChannel[], calls: number): Promise<Float64Array> {
  const latencies = new Float64Array(calls);
  let next = 0;
  const lane = async (channel: GrpcChannel): Promise<void> => {
    while (next < calls) {
      const index = next++;
      const startMs = performance.now();
      await call(channel);
      latencies[index] = (performance.now() - startMs) * 1000;
    }
  };
  await Promise.all(Array.from({ length: lanes }, (_, i) => lane(channels[i % channels.length]!)));
  return latencies.sort();
}

async function measure(kind: Kind): Promise<(Figure | Timing)[]> {
  const figures: (Figure | Timing)[] = [];
  const thisFile = join(repositoryRoot, "bench/micro/transport.ts");
  const child = fork(join(repositoryRoot, "node_modules/vite-node/dist/cli.mjs"), [
    thisFile,
    childMark + kind,
  ]);
  const { port } = await answerOf(child);
  const channels = await Promise.all(
    Array.from({ length: 10 }, () =>
      connectGrpc({
        host: "127.0.0.1",
        port: port!,
        tls: undefined,
        receiveBytesMax: 1024,
        connectTimeoutMs: 1000,
        keepaliveIntervalMs: 60_000,
        keepaliveTimeoutMs: 10_000,
      }),
    ),
  );
  await load(channels, manyCalls / 4);
  let cpuBeforeUs = await cpuUs(child);
  const startMs = performance.now();
  const latencies = await load(channels, manyCalls);
  const seconds = (performance.now() - startMs) / 1000;
  const usedUs = (await cpuUs(child)) - cpuBeforeUs;
  const many = `${kind}, ${lanes} calls at a time`;
  figures.push(
    { name: many, value: manyCalls / seconds, unit: "calls/s" },
    { name: `${many}, CPU of the server`, value: usedUs / manyCalls, unit: "µs/call" },
    { name: `${many}, latency p50`, value: latencies[Math.floor(manyCalls / 2)]!, unit: "µs" },
    { name: `${many}, latency p99`, value: latencies[Math.floor(manyCalls * 0.99)]!, unit: "µs" },
  );
  let calls = 0;
  const callOnce = (): Promise<unknown> => {
    calls++;
    return call(channels[0]!);
  };
  cpuBeforeUs = await cpuUs(child);
  const one = `${kind}, one call at a time`;
  figures.push(await timeAsync(one, callOnce));
  const value = ((await cpuUs(child)) - cpuBeforeUs) / calls;
  figures.push({ name: `${one}, CPU of the server`, value, unit: "µs/call" });
  for (const channel of channels) channel.close();
  child.disconnect();
  return figures;
}

export async function run(): Promise<(Figure | Timing)[]> {
  const figures: (Figure | Timing)[] = [];
  for (const kind of kinds) figures.push(...(await measure(kind)));
  return figures;
}

const kindToServe = kinds.find((kind) => process.argv.includes(childMark + kind));
if (kindToServe !== undefined) await serve(kindToServe);
