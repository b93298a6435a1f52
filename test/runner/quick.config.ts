/** The first level of tests: `npm test`. With vitest's cache, an earlier run would decide the order of the files. */
import { defineConfig } from "vitest/config";
import all from "./all.config.js";
import { firstLevel } from "./levels.js";

export default defineConfig({ ...all, test: { ...all.test, include: firstLevel, cache: false } });
