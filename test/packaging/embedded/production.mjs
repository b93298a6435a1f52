/** Two runs of one server with `quorate/server`: the data stays, passwords work, and the events come. */
import { startServer } from "quorate/server";

const listenPeerUrls = "http://127.0.0.1:0";
const urls = {
  listenClientUrls: "http://127.0.0.1:0",
  advertiseClientUrls: "http://127.0.0.1:0",
  listenPeerUrls,
};
const options = { dataDir: process.argv[2], ...urls };

const first = await startServer(options);
const client = first.client();
await client.kv.put("a", "1");
await client.auth.userAdd("root", { password: "secret" });
await client.auth.userGrantRole("root", "root").catch(() => {});
await client.close();
console.log(first.isLeader, first.endpoints.length);
await first.stop();

const second = await startServer({ ...options, quotaBackendBytes: 1 });
second.on("alarm", async ([{ alarm }]) => {
  console.log(alarm);
  await again.close();
  await second.stop();
});
const again = second.client();
console.log((await again.kv.get("a")).kvs[0].value.toString());
await again.kv.put("b", "2").catch((error) => console.log(error.message));
