/** What the entries of services say. It runs in Node.js and in a browser. */

export interface ServiceAddress {
  /** An IP address without brackets, or a host name. */
  readonly host: string;
  /** 0 if the entry names no port, as one for an address record may. */
  readonly port: number;
}

/** What an entry says besides its address. */
export interface ServiceDetails {
  /** The priority in DNS: clients use the entries with the lowest one first. DNS servers take 10 if it is missing. */
  readonly priority?: number | undefined;
  /** The weight in DNS: this entry's share among those of the same priority. DNS servers take 100 if it is missing. */
  readonly weight?: number | undefined;
  /** Any JSON value, for gRPC. Go's resolver passes it to the balancer. */
  readonly metadata?: unknown;
}

/** An entry as it was found. */
export interface FoundEntry extends ServiceDetails, ServiceAddress {}

/** `host:port`, with brackets around an IPv6 address. Only the host if there is no port. */
export function addressText({ host, port }: ServiceAddress): string {
  if (port === 0) return host;
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Splits `host:port`. Returns undefined if it has another form. */
export function splitAddress(text: string): ServiceAddress | undefined {
  const parts = /^(?:\[([^[\]]+)\]|([^:[\]]+)):(\d{1,5})$/.exec(text);
  if (parts === null) return undefined;
  return { host: (parts[1] ?? parts[2])!, port: Number(parts[3]) };
}

/** Reads the value of an entry. Returns undefined for one that names no host. Errors: any, if the value is malformed. */
export type EntryReader = (value: string) => FoundEntry | undefined;

export const readGrpcEntry: EntryReader = (value) => {
  const { Addr, Metadata } = JSON.parse(value) as { Addr: string; Metadata?: unknown };
  const address = splitAddress(Addr);
  // Go's resolver also accepts targets such as unix:///path. They have no host and port.
  return address && { ...address, ...(Metadata == null ? {} : { metadata: Metadata }) };
};

export const readDnsEntry: EntryReader = (value) => {
  const { host, port, priority, weight } = JSON.parse(value) as Partial<FoundEntry>;
  // Text and mail records have no host.
  if (host === undefined || host === "") return undefined;
  if (typeof host !== "string" || !Number.isInteger(port ?? 0)) throw new TypeError("not SkyDNS's types");
  return {
    host,
    port: port ?? 0,
    ...(priority === undefined ? {} : { priority }),
    ...(weight === undefined ? {} : { weight }),
  };
};

export const readRegistratorEntry: EntryReader = (value) => {
  const address = splitAddress(value);
  if (address === undefined) throw new Error("not host:port");
  return address;
};
