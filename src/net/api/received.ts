/** Requests that keep the bytes in which they came, so that the log gets these. */

/** A decoded request with its original bytes. */
export interface ReceivedRequest<Message> {
  readonly message: Message;
  readonly body: Uint8Array;
}

/** Returns a decoder that keeps the original bytes with the message. */
export function keepBytes<Message>(
  decode: (bytes: Uint8Array) => Message,
): (bytes: Uint8Array) => ReceivedRequest<Message> {
  return (body) => ({ message: decode(body), body });
}
