/** The program of a worker process. */
import { serveRuns } from "./runner/job-worker.js";
import { simulate } from "./simulation.js";

serveRuns(simulate);
