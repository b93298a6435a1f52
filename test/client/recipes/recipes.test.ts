/** Locks, elections and work queues on quorate. */
import { startServer } from "../../../src/embedded/testing.js";
import { type SuiteServer, testRecipes } from "./recipe-suite.js";
import { testTasks } from "./task-suite.js";
import { testWorkQueue } from "./work-queue-suite.js";

async function start(): Promise<SuiteServer> {
  const server = await startServer();
  return { endpoint: server.endpoint.replace("http://", ""), stop: () => server.stop() };
}

// Known bug (consensus): A lock trusted without a check of its fencing revision.
const current = testRecipes(start);
testTasks(current, start);
testWorkQueue(current);
