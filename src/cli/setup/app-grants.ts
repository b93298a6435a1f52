/** The permissions that follow from what an application does. */
import { isDnsName } from "../../client/recipes/service-address.js";
import { type KeySelector, serviceFormats } from "../../client/recipes/service-formats.js";
import { defaultFormats } from "../../client/recipes/services.js";
import { serviceFolder, servicesPrefix } from "../../fleet/rules/instances.js";
import { quorumPrefix } from "../../fleet/rules/quorum.js";
import { drainsPrefix } from "../../fleet/rules/reboot.js";
import { airlockPrefix, escapeQuery, groupsPrefix } from "../../fleet/rules/semaphore.js";

export interface AppUse {
  /** Of the keys that it reads and writes. */
  readonly prefixes: readonly string[];
  /** Of the keys that it only reads. */
  readonly reads: readonly string[];
  readonly registers: readonly string[];
  readonly resolves: readonly string[];
  readonly reboots: boolean;
}

export interface Grant extends KeySelector {
  readonly access: "read" | "readwrite";
}

const below = (key: string): KeySelector => ({ key, prefix: true });
const toRead = (keys: KeySelector): Grant => ({ ...keys, access: "read" });
const toWrite = (keys: KeySelector): Grant => ({ ...keys, access: "readwrite" });

/** It may not write the records of instances, so it cannot make a service look healthy. */
const rebootGrants = [toRead(below(airlockPrefix)), ...[groupsPrefix, quorumPrefix].map(below).map(toWrite)];

/** A registrar takes its instance out of discovery when its machine drains. */
const drainGrant = toRead(below(drainsPrefix));

export function grantsOf({ prefixes, reads, registers, resolves, reboots }: AppUse): readonly Grant[] {
  // A service is registered in several formats at once, so the prefix of one brings the keys of the others.
  const registered = [...prefixes.flatMap((prefix) => serviceOf(prefix) ?? []), ...registers];
  return [
    ...prefixes.map(below).map(toWrite),
    ...(reboots ? rebootGrants : []),
    ...registered.flatMap((service) => [...keysOf(service).map(toWrite), drainGrant]),
    ...prefixes.flatMap(healthGrantsOf),
    ...[...reads.map(below), ...resolves.flatMap(keysOf)].map(toRead),
  ];
}

/**
 * What a registrar needs beside its entries, for each service whose gRPC entries have this prefix. For "teams/", those are "teams" and
 * names such as "teams/a". No name begins with a slash.
 */
export function healthGrantsOf(prefix: string): readonly Grant[] {
  if (prefix.startsWith("/") || prefix.startsWith(airlockPrefix)) return [];
  const own = prefix.endsWith("/") ? [serviceFolder(prefix.slice(0, -1))] : [];
  return [...[...own, servicesPrefix + escapeQuery(prefix)].map(below).map(toWrite), drainGrant];
}

/**
 * The service whose gRPC entries have this prefix: "shop" for "shop/" and "shop". Undefined if DNS could not have that name, or if another
 * prefix would share its records, as "shop/" would those of "Shop" and "pay.shop".
 */
export function serviceOf(prefix: string): string | undefined {
  const name = prefix.replace(/\/$/, "");
  return isDnsName(name) && !/[A-Z.]/.test(name) ? name : undefined;
}

/** The entries of a service and the records of its instances. Errors: `RecipeError` bad-name. */
function keysOf(service: string): readonly KeySelector[] {
  const formats = serviceFormats(isDnsName(service) ? defaultFormats : ["grpc"], {});
  for (const format of formats) format.checkName(service);
  return [...formats.flatMap((format) => format.selectors(service)), below(serviceFolder(service))];
}
