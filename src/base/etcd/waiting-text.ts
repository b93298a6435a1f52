/** The error with which a process that is no member yet answers its clients. `quorate why` takes it apart again. */
const prefix = "etcdserver: this member serves no data: ";
const separator = ". Advice: ";

interface Reason {
  readonly text: string;
  readonly advice: string;
}

export function waitingText({ text, advice }: Reason): string {
  return `${prefix}${text}${separator}${advice}`;
}

/** Undefined for any other error. */
export function readWaitingText(message: string): Reason | undefined {
  const at = message.lastIndexOf(separator);
  if (!message.startsWith(prefix) || at < 0) return undefined;
  return { text: message.slice(prefix.length, at), advice: message.slice(at + separator.length) };
}
