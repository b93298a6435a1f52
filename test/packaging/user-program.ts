/** A program of somebody who installed quorate. install.test.ts compiles it without this repository, and runs it. */
import { type Compare, compare, connect, type KeyValue, put } from "quorate/client";
import { type HeldLock, Mutex, openSession, type ServiceInstance, Services } from "quorate/recipes";

// A busy host can take longer than the defaults allow.
const timeouts = { dialMs: 60_000, callMs: 60_000 };
const client = connect({ endpoints: [process.argv[2]!], timeouts });
const session = await openSession(client, { ttlSeconds: 10 });
const held: HeldLock = await new Mutex(session, "job").lock();
const isNew: Compare = compare("made-by-program", "version", "=", 0);
const { succeeded } = await client.txn().if(isNew).then(put("made-by-program", "yes")).commit();
const { kvs } = await client.kv.get("made-by-program");
const texts = kvs.map(({ key, value }: KeyValue) => `${key.toString()}=${value.toString()}`);
await held.unlock();
const services = new Services(client);
const entry = await services.register("program", "10.0.0.7:80", { ttlSeconds: 10 });
const found: readonly ServiceInstance[] = await services.resolve("program");
await entry.close();
await session.close();
await client.close();
console.log(succeeded, texts.join(), found[0]?.address);
