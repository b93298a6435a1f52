/**
 * The streams of Raft messages that this member relays. Nobody repeats a proposal that is lost with its relay. So a member that stops asks the
 * senders to end their streams, and passes on all that they have sent until then.
 */
export class RelayedStreams {
  /** From then on, this member relays no new stream. */
  isDraining = false;
  private readonly open = new Map<Promise<void>, () => void>();

  /** Returns `passing`, which settles when the stream has ended. */
  track(passing: Promise<void>, askToEnd: () => void): Promise<void> {
    this.open.set(passing, askToEnd);
    return passing.finally(() => this.open.delete(passing));
  }

  /** Resolves when all streams have ended. A sender may never end its own. */
  async drain(): Promise<void> {
    this.isDraining = true;
    for (const askToEnd of [...this.open.values()]) askToEnd();
    await Promise.allSettled(this.open.keys());
  }
}
