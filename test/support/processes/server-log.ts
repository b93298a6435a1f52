/** One line of a server's log in JSON. Some messages have additional fields. */
interface ServerLogLine {
  readonly level: string;
  readonly ts: string;
  readonly caller: string;
  readonly msg: string;
  readonly [field: string]: unknown;
}

const required = ["level", "ts", "caller", "msg"] as const;

/** The line as an object; undefined if it is not a log line in JSON. */
export function parseServerLogLine(line: string): ServerLogLine | undefined {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    return undefined;
  }
  if (typeof value !== "object" || value === null) return undefined;
  const fields = value as Readonly<Record<string, unknown>>;
  return required.every((name) => typeof fields[name] === "string") ? (value as ServerLogLine) : undefined;
}

export function logMessage(line: string): string | undefined {
  return parseServerLogLine(line)?.msg;
}

/** Matches the line of a log compaction beyond the Raft index `index`. */
export function savesSnapshotAfter(index: number): (line: string) => boolean {
  return (line) => {
    const logged = parseServerLogLine(line);
    return logged?.msg === "saved snapshot" && Number(logged["snapshot-index"]) > index;
  };
}
