/**
 * One record of SkyDNS's schema: the JSON value of a key. CoreDNS's etcd plugin and registrator use the same schema. A
 * record is checked once, when it is stored, so that an answer cannot fail because of one record.
 */
import { isIPv4, isIPv6 } from "node:net";

export interface ServiceRecord {
  /** An address, or a name without the last dot. "" if the record has none. */
  readonly host: string;
  /** The kind of `host`; "text" where the record has only a text. */
  readonly kind: "A" | "AAAA" | "name" | "text";
  /** -1: the service has no port, so it has no SRV record. */
  readonly port: number;
  readonly priority: number;
  /** 0: not set. */
  readonly weight: number;
  readonly text: string;
  /** True if the record also is an MX record. */
  readonly mail: boolean;
  /** 0: not set. */
  readonly ttlSeconds: number;
  /** Number of labels to remove from the left of the name that SRV records point to. */
  readonly targetStrip: number;
  readonly group: string;
}

const priorityDefault = 10;
const uint16Max = 0xffff;
const uint32Max = 0xffff_ffff;
const mappedPrefix = /^::ffff:(?=[\d.]+$)/i;

/** Returns the record, or the reason why the value is not one. */
export function parseServiceRecord(value: string): ServiceRecord | string {
  let json: unknown;
  try {
    json = JSON.parse(value);
  } catch {
    return "the value is not JSON";
  }
  if (json === null || typeof json !== "object" || Array.isArray(json))
    return "the value is not a JSON object";
  const fields = new Fields(json);
  const hostField = fields.text("host");
  const host = hostField.replace(mappedPrefix, "");
  const text = fields.text("text");
  const record: ServiceRecord = {
    host: isIPv6(host) ? host : host.replace(/\.$/, ""),
    kind: kindOf(host, text),
    port: fields.integer("port", -1, uint16Max),
    priority: fields.integer("priority", 0, uint16Max) || priorityDefault,
    weight: fields.integer("weight", 0, uint16Max),
    text,
    mail: fields.flag("mail"),
    ttlSeconds: fields.integer("ttl", 0, uint32Max),
    targetStrip: fields.integer("targetstrip", 0, uint16Max),
    group: fields.text("group"),
  };
  if (fields.problem !== undefined) return fields.problem;
  const isAddress = record.kind === "A" || record.kind === "AAAA";
  if (!isAddress && host !== "" && !isHostName(record.host)) return `"host" is not a host name`;
  return record;
}

/** Letters, digits, "-" and "_" (RFC 1123 section 2.1, RFC 2782), in labels of 1 to 63 characters. */
export function isHostName(name: string): boolean {
  return name.length <= nameCharactersMax && /^[\w-]{1,63}(?:\.[\w-]{1,63})*$/.test(name);
}

/** RFC 1035 section 2.3.4: 255 bytes, of which the text form lacks two. */
export const nameCharactersMax = 253;

function kindOf(host: string, text: string): ServiceRecord["kind"] {
  if (isIPv4(host)) return "A";
  // An address with a zone, such as fe80::1%eth0, has a meaning on one machine only.
  if (isIPv6(host) && !host.includes("%")) return "AAAA";
  return host === "" && text !== "" ? "text" : "name";
}

/** Reads the fields as Go does: names in any case, a missing field or null is the zero value, another type is an error. */
class Fields {
  /** What is wrong with the first invalid field. */
  problem: string | undefined;
  private readonly values = new Map<string, unknown>();

  constructor(json: object) {
    for (const [name, value] of Object.entries(json)) this.values.set(name.toLowerCase(), value ?? undefined);
  }

  text(name: string): string {
    const value = this.values.get(name) ?? "";
    return typeof value === "string" ? value : this.refuse(name, "a string", "");
  }

  flag(name: string): boolean {
    const value = this.values.get(name) ?? false;
    return typeof value === "boolean" ? value : this.refuse(name, "true or false", false);
  }

  integer(name: string, min: number, max: number): number {
    const value = this.values.get(name) ?? 0;
    const isValid = Number.isInteger(value) && (value as number) >= min && (value as number) <= max;
    return isValid ? (value as number) : this.refuse(name, `an integer from ${min} to ${max}`, 0);
  }

  private refuse<Value>(name: string, expected: string, zero: Value): Value {
    this.problem ??= `"${name}" is not ${expected}`;
    return zero;
  }
}
