/** Locks and elections on quorate. */
import { startServer } from "../../../src/embedded/testing.js";
import { testRecipes } from "./recipe-suite.js";

// Known bug (consensus): A lock trusted without a check of its fencing revision.
testRecipes(async () => {
  const server = await startServer();
  return { endpoint: server.endpoint.replace("http://", ""), stop: () => server.stop() };
});
