/** Runs as it is, and bundled into one file. */
import { connect, QuorateClientError } from "quorate/client";
import { Mutex, openSession } from "quorate/recipes";

const client = connect({ endpoints: [process.argv[2]] });
const session = await openSession(client);
const held = await new Mutex(session, "lock").lock();
await client.txn().if(held.isOwner()).then().commit();
await session.close();
const error = await client.kv.get("a", { revision: 1_000 }).catch((reason) => reason);
console.log(error instanceof QuorateClientError, error.message);
await client.close();
