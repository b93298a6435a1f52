/** The program of a worker process. */
import { serveRuns } from "../runner/job-worker.js";
import { simulateLibrary } from "./simulate-library.js";

serveRuns(simulateLibrary);
