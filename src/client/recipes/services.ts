/** Services by name: programs register where they are, others find them and follow the changes. */

import { utf8Text } from "../../base/bytes.js";
import type { KeySpan } from "../../base/collections/key-interval.js";
import { pause } from "../../base/timers.js";
import { checkLeaseOptions, checkOptions, readOptionsOf } from "../check-options.js";
import type { CallOptions, ConnectionListener, KeyValue, QuorateClient } from "../index.js";
import { CopyChanges } from "./copy-changes.js";
import { namingKeys } from "./denied-keys.js";
import type { WaitOptions } from "./queue-key.js";
import { type RegisterOptions, Registration, ttlSecondsDefault } from "./registration.js";
import { readPatiently } from "./retries.js";
import { parseAddress } from "./service-address.js";
import { addressText, type FoundEntry } from "./service-entries.js";
import {
  type FormatOptions,
  type KeySelector,
  type ServiceFormat,
  type ServiceFormatName,
  serviceFormats,
} from "./service-formats.js";
import {
  type ListedService,
  type LiveEntry,
  listServices,
  mergeEntries,
  type ServiceInstance,
  tryRead,
} from "./service-list.js";
import { withWaitLimit } from "./wait-limit.js";

export interface ServicesOptions extends FormatOptions {
  /**
   * The formats to write, and to read: an address that stands in several is returned once. Default: "grpc" and
   * "dns".
   */
  readonly formats?: readonly ServiceFormatName[] | undefined;
  /** Called with the key of an entry that cannot be read. It is left out. */
  readonly onUnreadable?: ((key: string) => void) | undefined;
  /** @internal The keys that the user may read, for a list. A command knows its user's name, and a client does not. */
  readonly readableKeys?: (() => Promise<readonly KeySpan[]>) | undefined;
}

/** Keys where entries of one service can be. */
interface FormatSelector extends KeySelector {
  readonly format: ServiceFormat;
}

export const defaultFormats: readonly ServiceFormatName[] = ["grpc", "dns"];

/** If building a list takes longer than this, `watch` pauses for a multiple of that time, so that the program keeps most of its CPU time. */
const cheapListMsMax = 2;
const restsPerList = 9;

/**
 * Registers and finds services.
 *
 *     const services = new Services(client);
 *     await using entry = await services.register("shop", "10.0.0.7:8080");
 *     const instances = await services.resolve("shop");
 */
export class Services {
  private readonly formats: readonly ServiceFormat[];

  /** Errors: `RecipeError` bad-format; bad-name for an invalid domain. */
  constructor(
    private readonly client: QuorateClient,
    private readonly options: ServicesOptions = {},
  ) {
    checkOptions(options);
    this.formats = serviceFormats(options.formats ?? defaultFormats, options);
  }

  /**
   * Writes the address of a service and keeps it in the store, also after a lost connection or a long pause of
   * this process. Errors: `RecipeError` bad-name, bad-address; `QuorateClientError` if the first write fails.
   */
  async register(name: string, address: string, options: RegisterOptions = {}): Promise<Registration> {
    checkLeaseOptions(options);
    this.checkName(name);
    const parsed = parseAddress(address);
    const settled = { ...options, ttlSeconds: options.ttlSeconds ?? ttlSecondsDefault };
    const entries = this.formats.map((format) => format.entry(name, parsed, settled));
    const instance = { service: name, address: addressText(parsed), entries };
    return withWaitLimit(options, (signal) => Registration.open(this.client, instance, settled, signal));
  }

  /**
   * Returns the addresses of a service, sorted. Empty if there is none. Errors: `RecipeError` bad-name;
   * `QuorateClientError`.
   */
  async resolve(name: string, options: CallOptions = {}): Promise<readonly ServiceInstance[]> {
    const read = readOptionsOf(options, "services.resolve");
    const found = await Promise.all(
      this.selectorsOf(name).map(async ({ format, key, prefix }) => {
        const { kvs } = await namingKeys("read", [key], readPatiently(this.client, key, { ...read, prefix }));
        return kvs.map((kv) => readEntry(format, kv, this.options.onUnreadable));
      }),
    );
    return mergeEntries(found.flat());
  }

  /**
   * Yields the addresses of a service, and again all of them after changes, once for all that wait. It never ends by itself.
   * Errors, thrown by the loop: `RecipeError` bad-name; `QuorateClientError`, with the code Canceled if `signal`
   * was aborted.
   */
  async *watch(
    name: string,
    options: WaitOptions & ConnectionListener = {},
  ): AsyncGenerator<readonly ServiceInstance[], void, undefined> {
    checkOptions(options, "services.watch");
    const { signal, timeoutMs, onConnectionChange } = options;
    const selectors = this.selectorsOf(name);
    // It waits for the end of an election, and a copy does not.
    const first = selectors[0]!.key;
    await namingKeys(
      "read",
      [first],
      readPatiently(this.client, first, { countOnly: true, timeoutMs, signal }),
    );
    const opening = selectors.map(({ format, key, prefix }, position) => {
      // All copies are cut off together, so one report is enough.
      const listener = position === 0 ? { onConnectionChange } : {};
      const decode = (text: string): LiveEntry => tryRead(format, text);
      return namingKeys("read", [key], this.client.live(key, { prefix, decode, signal, ...listener }));
    });
    try {
      const copies = await Promise.all(opening);
      const report = (from: number, key: string, entry: LiveEntry): void => {
        const { prefix, key: start } = selectors[from]!;
        if (entry === "unreadable") this.options.onUnreadable?.(prefix ? start + key : key);
      };
      copies.forEach((copy, from) => {
        for (const [key, entry] of copy) report(from, key, entry);
      });
      const changes = new CopyChanges<LiveEntry>(copies, report);
      for (let shown: string | undefined; ;) {
        const startedMs = performance.now();
        const instances = mergeEntries(changes.takeValues());
        const text = JSON.stringify(instances);
        const usedMs = performance.now() - startedMs;
        if (text !== shown) yield instances;
        shown = text;
        if (usedMs > cheapListMsMax) await pause(restsPerList * usedMs, signal);
        if (!(await changes.next())) return;
      }
    } finally {
      for (const copy of opening) copy.then((open) => open.close()).catch(() => {});
    }
  }

  /**
   * Lists the services whose name begins with `start`, sorted, also with the instances that readers do not get. The format grpc has no prefix of
   * its own in the store, so it is searched only if `start` is not empty. A user who may not read all of them gets the service of exactly that
   * name. Errors: `QuorateClientError`.
   */
  async list(start = "", options: CallOptions = {}): Promise<readonly ListedService[]> {
    const read = readOptionsOf(options, "services.list");
    const { client, formats } = this;
    return listServices(start, { client, formats, read, readableKeys: this.options.readableKeys });
  }

  private checkName(name: string): void {
    for (const format of this.formats) format.checkName(name);
  }

  /** Errors: `RecipeError` bad-name. */
  private selectorsOf(name: string): readonly FormatSelector[] {
    this.checkName(name);
    return this.formats.flatMap((format) =>
      format.selectors(name).map((selector) => ({ format, ...selector })),
    );
  }
}

function readEntry(
  format: ServiceFormat,
  kv: KeyValue,
  onUnreadable: ServicesOptions["onUnreadable"],
): FoundEntry | undefined {
  const entry = tryRead(format, utf8Text(kv.value));
  if (entry !== "unreadable") return entry;
  onUnreadable?.(utf8Text(kv.key));
  return undefined;
}
