/** The program of a worker process. */
import { serveRuns } from "../runner/job-worker.js";
import { simulateSites } from "./simulate-sites.js";

serveRuns(simulateSites);
