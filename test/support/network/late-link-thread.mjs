/** The thread of late-link.ts. It is JavaScript, because Node.js starts it without the loader of the tests. */
import { connect, createServer } from "node:net";
import { parentPort, workerData } from "node:worker_threads";

const { port, targetPort, delayMs } = workerData;

/** Forwards data after `delayMs`. The order is kept, because timers with the same delay fire in order. */
function carryLate(from, to) {
  from.on("data", (chunk) => {
    setTimeout(() => to.writable && to.write(chunk), delayMs);
  });
  from.on("end", () => {
    setTimeout(() => to.end(), delayMs);
  });
  from.on("error", () => {});
  from.on("close", () => {
    setTimeout(() => to.destroy(), delayMs);
  });
}

const server = createServer((near) => {
  const far = connect(targetPort, "127.0.0.1");
  for (const socket of [near, far]) socket.setNoDelay(true);
  carryLate(near, far);
  carryLate(far, near);
});
server.listen(port, "127.0.0.1", () => parentPort.postMessage("ready"));
