/** The program of a worker process. */
import { serveRuns } from "../runner/job-worker.js";
import { simulateLifecycle } from "./simulate-lifecycle.js";

serveRuns(simulateLifecycle);
