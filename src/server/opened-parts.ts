/** Closes what a start has opened, the newest part first. */

/** A part of the server, with what the next steps need of it. */
export interface OpenedPart {
  close?(): unknown;
}

export class OpenedParts {
  private readonly parts: OpenedPart[] = [];
  private closed: Promise<void> | undefined;

  add<Part extends OpenedPart>(part: Part): Part {
    this.parts.push(part);
    return part;
  }

  /** All calls wait for the same end. */
  close(): Promise<void> {
    this.closed ??= this.closeAll();
    return this.closed;
  }

  /** A part that fails to close does not keep the others open. */
  private async closeAll(): Promise<void> {
    const newest = this.parts.pop();
    if (newest === undefined) return;
    try {
      await newest.close?.();
    } finally {
      await this.closeAll();
    }
  }
}
