/** h2spec (github.com/summerwind/h2spec): 145 cases of RFC 9113 and RFC 7541, against a running server. */
import { beforeAll, describe, expect, test } from "vitest";
import { makeCertificates } from "../support/certificates/certificates.js";
import { startServer, staticTls } from "../support/network/grpc-server.js";
import { runToEnd } from "../support/processes/child-process.js";
import { findProgram } from "../support/processes/server-binary.js";
import { goTool } from "../support/tools/go-tools.js";
import { leaveOut } from "../support/vitest/leave-out.js";

const runs = [
  { title: "all cases", flags: [], summary: "145 tests, 145 passed, 0 skipped, 0 failed" },
  { title: "strict mode", flags: ["-S"], summary: "146 tests, 146 passed, 0 skipped, 0 failed" },
] as const;
const doors = [
  { name: "plain", withTls: false },
  { name: "over TLS", withTls: true },
] as const;

/** A test case fails after waiting this long for the server. */
const answerTimeoutSeconds = "5";

describe("h2spec", () => {
  const titles = doors.flatMap((door) => runs.map((run) => `${run.title}, ${door.name}`));
  if (findProgram("go") === undefined) {
    leaveOut(titles, "go is not in PATH");
    return;
  }
  let program = "";
  beforeAll(async () => {
    program = await goTool("h2spec");
  });
  for (const { name, withTls } of doors) {
    for (const { title, flags, summary } of runs) {
      test(`${title}, ${name}`, async () => {
        const tls = withTls ? { ...makeCertificates().server, requestCert: false, ...staticTls } : undefined;
        await using server = await startServer({ concurrentStreamsMax: 100, tls });
        const address = ["-h", "127.0.0.1", "-p", String(server.port), ...(withTls ? ["-t", "-k"] : [])];
        const finished = await runToEnd(program, [...address, "-o", answerTimeoutSeconds, ...flags]);
        expect(finished.stdout).toContain(summary);
      });
    }
  }
});
