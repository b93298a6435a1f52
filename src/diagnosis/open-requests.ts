/** Requests that can outlast the look that sent them, so that one slow or hanging member does not hold up the others. */

export interface OpenRequest<T> {
  /** Resolves when the request in flight has ended. It never rejects. */
  readonly ended: Promise<void>;
  isOpen: boolean;
  /** The result of this request or, while it is open, of the one before. Undefined until the first one has ended. */
  last: PromiseSettledResult<T> | undefined;
}

export class OpenRequests<T> {
  private readonly byName = new Map<string, OpenRequest<T>>();

  /** Calls `send`, unless a request of this name is still open. */
  ask(name: string, send: () => Promise<T>): OpenRequest<T> {
    const before = this.byName.get(name);
    if (before?.isOpen) return before;
    const request: OpenRequest<T> = {
      isOpen: true,
      last: before?.last,
      ended: Promise.allSettled([send()]).then(([result]) => {
        request.last = result;
        request.isOpen = false;
      }),
    };
    this.byName.set(name, request);
    return request;
  }
}
