/** Converts a profile to the format of pprof, which `go tool pprof` and pages with flame graphs read. */
import { gzipSync } from "node:zlib";
import * as pprof from "pprof-format";

export interface Frame {
  readonly functionName: string;
  readonly file: string;
  /** The line number, from 1; 0 if it is unknown. */
  readonly line: number;
}

export interface ProfileSample {
  /** The function that ran, then its callers. */
  readonly stack: readonly Frame[];
  /** One for each of `types`. */
  readonly values: readonly number[];
}

export interface Profile {
  /** Names and units: ["cpu", "nanoseconds"]. */
  readonly types: readonly (readonly [name: string, unit: string])[];
  readonly samples: readonly ProfileSample[];
  readonly takenMs: number;
  readonly durationMs: number;
}

export function encodeProfile({ types, samples, takenMs, durationMs }: Profile): Buffer {
  const stringTable = new pprof.StringTable();
  const functions = new Map<string, pprof.FunctionInput & { id: number }>();
  const locations = new Map<string, pprof.LocationInput & { id: number }>();
  const functionId = ({ functionName, file }: Frame): number => {
    const [name, filename] = [stringTable.dedup(functionName), stringTable.dedup(file)];
    return idIn(functions, `${name} ${filename}`, { name, systemName: name, filename });
  };
  const locationId = (frame: Frame): number => {
    const line = { functionId: functionId(frame), line: frame.line };
    return idIn(locations, `${line.functionId} ${line.line}`, { line: [line] });
  };
  const sampleType = types.map(([name, unit]) => ({
    type: stringTable.dedup(name),
    unit: stringTable.dedup(unit),
  }));
  const sample = samples.map(({ stack, values }) => ({
    locationId: stack.map(locationId),
    value: values.map(Math.round),
  }));
  const profile = new pprof.Profile({
    sampleType,
    sample,
    location: [...locations.values()],
    function: [...functions.values()],
    stringTable,
    timeNanos: BigInt(Math.round(takenMs)) * 1_000_000n,
    durationNanos: Math.round(durationMs * 1e6),
  });
  return gzipSync(profile.encode());
}

/** Adds `row` to the table if `key` is new. Ids count from 1. */
function idIn<Row>(table: Map<string, Row & { id: number }>, key: string, row: Row): number {
  return table.getOrInsertComputed(key, () => ({ ...row, id: table.size + 1 })).id;
}
