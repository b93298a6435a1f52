/** Real S3 servers. They and the SDK know addresses in the internet, so the caller must be in a network namespace (own-network.ts). */
import { readFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { devNull } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { S3 } from "@aws-sdk/client-s3";
import { patienceMs } from "../patience.js";
import { TestProcess } from "../processes/child-process.js";
import { makeTempDir, type TempDir } from "../temp-dir.js";
import { condaTool } from "../tools/conda.js";
import { freePorts } from "./ports.js";

export const s3Keys = { accessKeyId: "tester", secretAccessKey: "secret/of+the-tests" };

/** Keeps the settings of whoever runs the tests away. */
export const withoutSharedFiles = { AWS_CONFIG_FILE: devNull, AWS_SHARED_CREDENTIALS_FILE: devNull };

export interface S3Server {
  readonly endpoint: string;
  /** It exists, and is empty at first. */
  readonly bucket: string;
  /** All that a member or a command needs. */
  readonly env: Readonly<Record<string, string>>;
  /** A client with all rights. */
  readonly admin: S3;
  readonly process: TestProcess;
  /** Also removes the data. */
  stop(): Promise<void>;
}

/** `host`: an address of this network namespace. */
export async function startMinio(host = "127.0.0.1"): Promise<S3Server> {
  const directory = await prepare("minio");
  const address = `${host}:${(await freePorts(1))[0]}`;
  const env = {
    HOME: directory.path,
    MINIO_ROOT_USER: s3Keys.accessKeyId,
    MINIO_ROOT_PASSWORD: s3Keys.secretAccessKey,
    MINIO_BROWSER: "off",
    MINIO_UPDATE: "off",
  };
  const args = ["server", "--quiet", `--address=${address}`, join(directory.path, "data")];
  return whenReady(new TestProcess(await condaTool("minio"), args, { env }), address, directory);
}

export async function startSeaweed(): Promise<S3Server> {
  const directory = await prepare("seaweed");
  const credentials = [{ accessKey: s3Keys.accessKeyId, secretKey: s3Keys.secretAccessKey }];
  const identities = [{ name: "tester", credentials, actions: ["Admin", "Read", "Write", "List"] }];
  await writeFile(join(directory.path, "s3.json"), JSON.stringify({ identities }));
  const portFlags = ["s3", "master", "volume", "filer"].flatMap((part) => [
    `-${part}.port`,
    `-${part}.port.grpc`,
  ]);
  const ports = await freePorts(portFlags.length);
  const args = [
    ...[
      "-logtostderr",
      "server",
      "-dir=.",
      "-ip=127.0.0.1",
      "-ip.bind=127.0.0.1",
      "-master.telemetry=false",
      "-master.peers=none",
    ],
    ...["-master.volumeSizeLimitMB=64", "-volume.max=64", "-filer.localSocket=filer.sock"],
    ...["-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", "-s3.localSocket=s3.sock"],
    ...portFlags.map((flag, at) => `${flag}=${ports[at]}`),
  ];
  const process = new TestProcess(await condaTool("weed"), args, { cwd: directory.path });
  return whenReady(process, `127.0.0.1:${ports[0]}`, directory);
}

function prepare(name: string): Promise<TempDir> {
  if (/^\S+\t0{8}\t/m.test(readFileSync("/proc/net/route", "utf8")))
    throw new Error(`${name} must run in a network namespace without a default route`);
  return makeTempDir(name);
}

async function whenReady(process: TestProcess, address: string, directory: TempDir): Promise<S3Server> {
  const [endpoint, bucket, region] = [`http://${address}`, "backups", "us-east-1"];
  const { S3 } = await import("@aws-sdk/client-s3");
  const admin = new S3({
    endpoint,
    region,
    credentials: { ...s3Keys },
    forcePathStyle: true,
    defaultsMode: "legacy",
  });
  const stop = async (): Promise<void> => {
    admin.destroy();
    await process.kill();
    await directory.remove();
  };
  for (const endMs = performance.now() + patienceMs; ; await pause(100)) {
    const error = await admin.createBucket({ Bucket: bucket }).then(
      () => undefined,
      (thrown: Error) => thrown,
    );
    if (error === undefined || error.name.startsWith("BucketAlready")) break;
    if (process.running && performance.now() < endMs) continue;
    await stop();
    throw new Error(`the S3 server did not start: ${error}\n${process.stderr.tail(20)}`);
  }
  const env = {
    ...withoutSharedFiles,
    AWS_ENDPOINT_URL: endpoint,
    AWS_REGION: region,
    AWS_ACCESS_KEY_ID: s3Keys.accessKeyId,
    AWS_SECRET_ACCESS_KEY: s3Keys.secretAccessKey,
  };
  return { endpoint, bucket, env, admin, process, stop };
}
