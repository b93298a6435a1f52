/**
 * The tests of both levels; quick.config.ts and rest.config.ts select one. The files take turns in a few processes and share the loaded
 * sources, which saves a second of CPU time for each file. test/support/vitest/each-file.ts keeps them independent.
 */
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import all from "../../vitest.config.js";

/** Vitest fails if it may end idle processes, so there are always as many as at the most. */
const processes = 3;

/** These take longest. If one of them came last, the other processor would wait for its end. */
const longest =
  /(?:sim\/(?:sim|planted-bugs)|compat\/(?:go|python)|package\/(?:install|embedded|packages|types)|cluster\/(?:backup|crash|faults|renewal|upgrade|replace)|api\/watch-faults|cli\/(?:auth|printers)|dashboard\/keys|leveldb\/open-revision-store|wal\/crash|raft\/safety|http2\/grpc-server|mvcc\/key-index-model)\.test\.ts$/;

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => (longest.test(moduleId) ? 0 : 1);
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}

export default defineConfig({
  ...all,
  test: {
    ...all.test,
    poolOptions: { forks: { isolate: false, minForks: processes, maxForks: processes } },
    unstubEnvs: true,
    sequence: { sequencer: LongestFirst },
  },
});
