/** Makes messages of proto/ for callers that set few fields. The generated code reads and writes complete messages alone. */

/** Repeats `emptyBytes` of bytes.ts, which needs Node.js: the dashboard makes messages too. */
const nothing = new Uint8Array(0);

interface MessageType<Message> {
  decode(bytes: Uint8Array): Message;
}

/**
 * Returns a message with `fields`. The others, and those that are undefined, have the value that a message without them has on the
 * wire. A message inside of another is complete, or made by this function too.
 */
export function newMessage<Message extends object>(
  type: MessageType<Message>,
  fields: Partial<Message> = {},
): Message {
  const message = type.decode(nothing);
  for (const name of Object.keys(fields) as (keyof Message)[]) {
    const value = fields[name];
    if (value !== undefined) message[name] = value;
  }
  return message;
}
