/** Starts a member in each way, and prints "started" or the error. */
import { startServer } from "quorate/server";
import * as testing from "quorate/testing";

const url = "http://127.0.0.1:0";
const options = { dataDir: process.argv[2], listenClientUrls: url, listenPeerUrls: url };
for (const start of [() => startServer(options), testing.startServer, testing.startCluster]) {
  const outcome = start().then((started) => started.stop().then(() => "started"));
  console.log(await outcome.catch((error) => error.message));
}
