/**
 * The formats in which others look for services. Each writes an entry under a key of its own.
 *
 * An entry of the service "shop" at 10.0.0.7:8080:
 *
 * | format | key | value |
 * |---|---|---|
 * | grpc | shop/10.0.0.7:8080 | {"Op":0,"Addr":"10.0.0.7:8080","Metadata":null} |
 * | dns | /skydns/local/skydns/shop/10-0-0-7-8080 | {"host":"10.0.0.7","port":8080,"ttl":10} |
 * | registrator | /services/shop/10.0.0.7:8080 | 10.0.0.7:8080 |
 */
import { createHash } from "node:crypto";
import { isIPv4 } from "node:net";
import { RecipeError } from "./recipe-error.js";
import { isDnsName } from "./service-address.js";
import {
  addressText,
  type EntryReader,
  readDnsEntry,
  readGrpcEntry,
  readRegistratorEntry,
  type ServiceAddress,
  type ServiceDetails,
} from "./service-entries.js";

/**
 * "grpc": Go's resolver `etcd:///shop` (clientv3/naming). "dns": SkyDNS's schema, which CoreDNS serves.
 * "registrator": the plain addresses that registrator writes.
 */
export type ServiceFormatName = "grpc" | "dns" | "registrator";

export interface FormatOptions {
  /** The domain of the names in the format dns: "shop" is shop.skydns.local. Default: "skydns.local". */
  readonly domain?: string | undefined;
  /** The key prefix of the format dns. Default: "/skydns", as in CoreDNS and in the member's own DNS server. */
  readonly dnsPrefix?: string | undefined;
  /** The key prefix of the format registrator. Default: "/services". */
  readonly registratorPrefix?: string | undefined;
}

export interface EntryDetails extends ServiceDetails {
  /** The TTL of the lease. The entry is not valid for longer after its last renewal. */
  readonly ttlSeconds: number;
}

/** A key, or all keys with a prefix. */
export interface KeySelector {
  readonly key: string;
  readonly prefix: boolean;
}

export interface ServiceFormat {
  /** Errors: `RecipeError` bad-name. */
  checkName(name: string): void;
  entry(name: string, address: ServiceAddress, details: EntryDetails): readonly [key: string, value: string];
  /** Where the entries of a service are. */
  selectors(name: string): readonly KeySelector[];
  /** Where all services are whose name starts with `start`. Undefined if that could be the whole store. */
  root(start: string): KeySelector | undefined;
  /** The service that a key below the root belongs to. */
  nameOf(key: string): string;
  readonly read: EntryReader;
}

function badName(name: string, why: string): RecipeError {
  return new RecipeError("bad-name", `service name ${JSON.stringify(name)}: ${why}`);
}

/** The key up to its last slash. */
function parent(key: string): string {
  return key.slice(0, key.lastIndexOf("/"));
}

const grpc: ServiceFormat = {
  checkName(name) {
    if (name === "" || /^\/|\/$/.test(name))
      throw badName(name, "it must not be empty or start or end with a slash");
  },
  entry(name, address, { metadata = null }) {
    const text = addressText(address);
    return [`${name}/${text}`, JSON.stringify({ Op: 0, Addr: text, Metadata: metadata })];
  },
  selectors: (name) => [{ key: `${name}/`, prefix: true }],
  root: (start) => (start === "" ? undefined : { key: start, prefix: true }),
  nameOf: parent,
  read: readGrpcEntry,
};

/** The last label of an entry's name. Only an IPv4 address certainly fits into a label. */
function labelOf(address: ServiceAddress): string {
  const text = addressText(address);
  if (isIPv4(address.host)) return text.replace(/[.:]/g, "-");
  return `h${createHash("sha256").update(text).digest("hex").slice(0, 16)}`;
}

function dns({ domain = "skydns.local", dnsPrefix = "/skydns" }: FormatOptions): ServiceFormat {
  if (!isDnsName(domain))
    throw new RecipeError("bad-name", `domain ${JSON.stringify(domain)} is not a DNS name`);
  const reversed = (name: string): string => name.toLowerCase().split(".").reverse().join("/");
  const root = `${dnsPrefix}/${reversed(domain)}`;
  const path = (name: string): string => `${root}/${reversed(name)}`;
  return {
    checkName(name) {
      if (isDnsName(name)) return;
      const rule = "it is not a DNS name (letters, digits, hyphens, and dots between them)";
      throw badName(name, `${rule}. The format grpc alone accepts other names`);
    },
    entry(name, address, { priority, weight, ttlSeconds }) {
      // Without `ttl`, resolvers would keep the address for at least 30 s after the service is gone.
      const record = { ...address, priority, weight, ttl: ttlSeconds };
      return [`${path(name)}/${labelOf(address)}`, JSON.stringify(record)];
    },
    selectors: (name) => [
      { key: `${path(name)}/`, prefix: true },
      { key: path(name), prefix: false },
    ],
    root: () => ({ key: `${root}/`, prefix: true }),
    nameOf(key) {
      const labels = key.slice(root.length + 1).split("/");
      // An entry directly below the domain is a service by itself: nothing stands for its address.
      return (labels.length === 1 ? labels : labels.slice(0, -1)).reverse().join(".");
    },
    read: readDnsEntry,
  };
}

function registrator({ registratorPrefix = "/services" }: FormatOptions): ServiceFormat {
  return {
    checkName(name) {
      if (name === "" || name.includes("/")) throw badName(name, "it must not be empty or contain a slash");
    },
    entry(name, address) {
      const text = addressText(address);
      return [`${registratorPrefix}/${name}/${text}`, text];
    },
    selectors: (name) => [{ key: `${registratorPrefix}/${name}/`, prefix: true }],
    root: (start) => ({ key: `${registratorPrefix}/${start}`, prefix: true }),
    nameOf: (key) => parent(key).slice(registratorPrefix.length + 1),
    read: readRegistratorEntry,
  };
}

const makers: Readonly<Record<ServiceFormatName, (options: FormatOptions) => ServiceFormat>> = {
  grpc: () => grpc,
  dns,
  registrator,
};

/** Errors: `RecipeError` bad-format for an unknown name or an empty list. */
export function serviceFormats(
  names: readonly ServiceFormatName[],
  options: FormatOptions,
): readonly ServiceFormat[] {
  const known = Object.keys(makers).join(", ");
  if (names.length === 0) throw new RecipeError("bad-format", `name at least one format of ${known}`);
  return [...new Set(names)].map((name) => {
    if (!Object.hasOwn(makers, name)) {
      throw new RecipeError("bad-format", `there is no format ${JSON.stringify(name)}, only ${known}`);
    }
    return makers[name](options);
  });
}
