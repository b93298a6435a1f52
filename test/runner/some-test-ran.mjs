/** A reporter for vitest that fails a run in which no test ran. Vitest lets it pass if all tests are skipped or filtered out. */
export default class SomeTestRan {
  onTestRunEnd(modules) {
    const tests = modules.flatMap((module) => [...module.children.allTests()]);
    if (tests.some((test) => test.result().state !== "skipped")) return;
    console.error("No test has run.");
    process.exitCode = 1;
  }
}
