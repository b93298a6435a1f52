/**
 * Watches of a user whose permissions come and go. Each event must be one that the user may read when the member sends it, and a watch may
 * end only if the user has lost its key.
 */

import { isStoreError } from "../../../src/base/etcd/errors.js";
import { Dice } from "../../support/dice.js";
import { Violation } from "../checks/violation.js";
import type { ClientDeps } from "./clients.js";
import { nearRoute, StreamCall, type Written } from "./stream-call.js";
import { decodeAnswer, encodeCreate, plainWatch } from "./watch-wire.js";

const actEveryUs = 200_000;

export class UserWatch {
  private readonly dice: Dice;
  private call: StreamCall | undefined;

  constructor(
    private readonly user: string,
    private readonly deps: ClientDeps,
  ) {
    this.dice = Dice.of(deps.options.seed, `watches of ${user}`);
  }

  start(): void {
    this.deps.scheduler.after(this.dice.exponential(actEveryUs), undefined, () => {
      if (this.call?.process.alive !== true) this.open();
      else if (this.dice.chance(0.3)) this.call.pauseReading();
      else this.call.read();
      this.start();
    });
  }

  private open(): void {
    const { scheduler, trace, users, options, history, coverage } = this.deps;
    const { user, dice } = this;
    const ready = this.deps.processes().filter(({ running }) => running !== undefined);
    const all = Array.from({ length: Math.min(options.keys, 10) }, (_, at) => `k${at}`);
    const keys = all.filter((key) => users.mayRead(user, key, Number.POSITIVE_INFINITY));
    if (ready.length === 0 || keys.length === 0) return;
    const process = dice.pick(ready);
    const since = process.running!.core.applied;
    /** The keys of the running watches, by their id. */
    const watched = new Map<number, string>();
    let answers = 0;
    const checkLost = (key: string): void => {
      coverage.hit("users/watch lost its right");
      if (!users.hasLost(user, key, since))
        throw new Violation("stream rights", `${process.name} ended the watch of ${user} on ${key}`);
    };
    const received = ({ bytes, applied }: Written): void => {
      const { created, canceled, compactRevision, watchId, events } = decodeAnswer(bytes);
      const key = created ? keys[answers++]! : watched.get(watchId)!;
      if (events.length > 0 && !users.mayRead(user, key, applied))
        throw new Violation("stream rights", `${process.name} sent ${key} to ${user} at index ${applied}`);
      if (canceled && !created && compactRevision === 0) checkLost(key);
      if (canceled) watched.delete(watchId);
      else if (created) watched.set(watchId, key);
      if (answers === keys.length && watched.size === 0) leave();
    };
    const leave = (): void => {
      call.leave();
      this.call = undefined;
    };
    const ended = (error: unknown): void => {
      call.read();
      if (isStoreError(error, "PermissionDenied")) for (const key of watched.values()) checkLost(key);
      leave();
    };
    const route = nearRoute(scheduler, process);
    const call = new StreamCall(process, { windowBytes: 300 }, { route, trace, received, ended });
    call.certificateCommonName = user;
    this.call = call;
    call.start((running) => running.services.watch);
    // Half of the streams begin in the history.
    const from = dice.chance(0.5) ? 0 : Math.max(1, history.revision - dice.below(30));
    for (const key of keys) call.send(encodeCreate({ ...plainWatch, key, rangeEnd: "" }, from, 0));
  }
}
