/** Uses each module of the package. types.test.ts compiles it in every way that people have, and runs it. */
import { connect, type LiveCopy } from "quorate";
import { compare, GrpcCode, get, put, type QuorateClient } from "quorate/client";
import { Mutex, openSession } from "quorate/recipes";
import { type QuorateServer, startServer as startMember } from "quorate/server";
import { startServer } from "quorate/testing";

async function main(): Promise<void> {
  const server = await startServer();
  // A busy host can take longer than the defaults allow.
  const timeouts = { dialMs: 60_000, callMs: 60_000 };
  const client: QuorateClient = connect({ endpoints: [server.endpoint], timeouts });
  const { header } = await client.kv.put("greeting", "hello");
  const revision: bigint = header.revision;
  const isThere = compare("greeting", "version", ">", 0);
  const { succeeded } = await client.txn().if(isThere).then(put("greeting", "again")).commit();
  const settings: LiveCopy<{ max: number }> = await client.live("settings/", { decode: JSON.parse });
  const limits: { max: number } | undefined = settings.get("limits");
  const texts: readonly string[] = [...(await client.live("greeting")).values()];
  settings.close();
  const visits: number = await client.update("visits", (count = 0) => count + 1, { codec: Number });
  const length: number | undefined = await client.get("greeting", { codec: (text) => text.length });
  const { results } = await client.txn().then(put("a", "1"), get("visits")).commit();
  if (results[1].kvs[0]?.value.toString("utf8") !== String(visits) || length !== 5)
    throw new Error("the values are wrong");
  const session = await openSession(client, { ttlSeconds: 10 });
  const held = await new Mutex(session, "job").lock();
  await held.unlock();
  await session.close();
  await client.close();
  await server.stop();
  const start: (options: { dataDir: string }) => Promise<QuorateServer> = startMember;
  // @ts-expect-error: without a key. If there were no types, this would be no error.
  const wrong = (): unknown => client.kv.put();
  console.log(succeeded, typeof revision, GrpcCode.Unavailable, typeof start, typeof wrong);
  if (limits !== undefined || texts[0] !== "again") throw new Error("the copies are wrong");
}
void main();
