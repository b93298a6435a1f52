/** The program of a worker process. */
import { serveRuns } from "../runner/job-worker.js";
import { simulateFleet } from "./simulate-fleet.js";

serveRuns(simulateFleet);
