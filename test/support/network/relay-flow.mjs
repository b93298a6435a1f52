/** One direction of a relayed connection; see relay-flow.d.mts. It is JavaScript, because relay-thread-main.mjs imports it. */

export class RelayFlow {
  /** An item without a chunk stands for the end of the source. */
  #waiting = [];
  #source;
  #target;
  #path;

  constructor(source, target, path) {
    this.#source = source;
    this.#target = target;
    this.#path = path;
    source.setNoDelay(true);
    source.on("error", () => {});
    source.on("data", (chunk) => this.#send(chunk));
    source.once("close", () => this.#send(undefined));
  }

  pump() {
    while (this.#waiting[0]?.isDue && !this.#path.isHeld()) {
      const { chunk } = this.#waiting.shift();
      if (chunk === undefined) {
        this.#target.end();
        this.#path.ended();
      } else if (this.#target.writable) this.#target.write(chunk);
    }
  }

  destroy() {
    for (const { timer } of this.#waiting.splice(0)) clearTimeout(timer);
    this.#source.destroy();
    this.#target.destroy();
  }

  /** Each chunk has its own timer. A shared one that is set again after an early wake-up would add a millisecond. */
  #send(chunk) {
    const item = { chunk, isDue: false, timer: undefined };
    const arrive = () => {
      item.isDue = true;
      this.pump();
    };
    this.#waiting.push(item);
    const latencyMs = this.#path.latencyMs();
    if (latencyMs > 0) item.timer = setTimeout(arrive, latencyMs);
    else arrive();
  }
}
