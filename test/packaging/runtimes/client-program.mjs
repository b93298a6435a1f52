/** Runs as it is, and bundled into one file. */
import { connect, QuorateClientError } from "quorate/client";
import { Etcd3 } from "quorate/etcd3";
import { Mutex, openSession } from "quorate/recipes";

// A busy host can take longer than the defaults allow.
const timeouts = { dialMs: 60_000, callMs: 60_000 };
const client = connect({ endpoints: [process.argv[2]], timeouts });
const session = await openSession(client);
const held = await new Mutex(session, "lock").lock();
await client.txn().if(held.isOwner()).then().commit();
await session.close();
const etcd3 = new Etcd3({ hosts: process.argv[2], dialTimeout: timeouts.dialMs });
await etcd3.put("a").value("1");
etcd3.close();
const error = await client.kv.get("a", { revision: 1_000 }).catch((reason) => reason);
console.log(error instanceof QuorateClientError, error.message);
await client.close();
