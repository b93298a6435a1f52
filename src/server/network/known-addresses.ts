/**
 * The addresses that the other members had when a connection to them last worked. While DNS is down, a member uses them: without, one
 * that starts again would find nobody, although the others stand where they stood. They stay in `<data-dir>/member/addresses`.
 *
 * Such an address proves nothing. Certificates are checked for the name, and members compare their ids, as on every connection.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { limits } from "../../base/limits.js";
import type { Logger } from "../../base/logger.js";
import { pause, setTimeout } from "../../base/timers.js";
import { replaceFile } from "../../storage/replace-file.js";
import { type Resolver, systemResolver } from "../tls/address-check.js";

/** DNS gets this time, ms. A dead server costs many seconds, and the attempt to connect ends before. */
const answerMsMax = 500;

export class KnownAddresses implements Resolver {
  private readonly path: string;
  /** The addresses, by host name. */
  private readonly kept: Map<string, readonly string[]>;
  /** The last answer of DNS for each name, however late it was. */
  private readonly found = new Map<string, readonly string[]>();
  /** Queries that DNS has not answered yet. Each one takes a thread. */
  private readonly asked = new Map<string, Promise<readonly string[]>>();
  private isSaved = true;
  private isSaving = false;
  private isDown = false;

  constructor(
    { dataDir }: { readonly dataDir: string },
    private readonly deps: { readonly log: Logger; readonly system?: Resolver },
  ) {
    this.path = join(dataDir, "member", "addresses");
    this.kept = readAddresses(this.path);
  }

  /**
   * The addresses of a host name. Rejects if DNS does not know it, and neither does this member. If DNS needs too long, its last answer
   * comes first, and then the addresses that worked: the member may have moved since.
   */
  async lookup(name: string): Promise<readonly string[]> {
    const answer = this.ask(name);
    const kept = this.kept.get(name);
    if (kept === undefined) return answer;
    return new Promise((resolve) => {
      const useLast = (error?: Error): void => {
        const last = [...new Set([...(this.found.get(name) ?? []), ...kept])];
        if (!this.isDown) {
          const fields = { name, addresses: last, error: error?.message ?? "no answer in time" };
          this.deps.log.warn("server/network", "cannot resolve a host name; using what worked last", fields);
        }
        this.isDown = true;
        resolve(last);
      };
      const late = setTimeout(useLast, answerMsMax).unref();
      answer.then(resolve, useLast).finally(() => clearTimeout(late));
    });
  }

  /** The host names of an address. Without an answer of DNS in time, they are the known names that `lookup` still gives it for. */
  async reverse(address: string): Promise<readonly string[]> {
    const answer = this.system.reverse(address);
    const known = [...this.kept.keys()].filter((name) => this.kept.get(name)!.includes(address));
    if (known.length === 0) return answer;
    const names = await Promise.race([answer.catch(() => {}), pause(answerMsMax, undefined, false)]);
    if (names !== undefined) return names;
    const current = await Promise.all(known.map((name) => this.lookup(name)));
    return known.filter((_, at) => current[at]!.includes(address));
  }

  /** A member has just answered at `name`, and at this address of it. */
  reached(name: string, address: string | undefined): void {
    const found = this.found.get(name);
    if (found === undefined || address === undefined || !found.includes(address)) return;
    const isNew = this.kept.get(name)?.join() !== found.join();
    if (!isNew && this.isSaved) return;
    this.kept.delete(name);
    this.kept.set(name, found);
    const [oldest] = this.kept.keys();
    if (this.kept.size > limits.knownAddressesMax) this.kept.delete(oldest!);
    this.isSaved = false;
    void this.save();
  }

  private get system(): Resolver {
    return this.deps.system ?? systemResolver;
  }

  private ask(name: string): Promise<readonly string[]> {
    const asked = this.asked.get(name);
    if (asked !== undefined) return asked;
    const answer = this.system
      .lookup(name)
      .then((addresses) => {
        this.isDown = false;
        // The order changes with each answer.
        if (this.found.size < limits.knownAddressesMax || this.found.has(name))
          this.found.set(name, addresses.toSorted());
        return addresses;
      })
      .finally(() => this.asked.delete(name));
    this.asked.set(name, answer);
    return answer;
  }

  /**
   * Never rejects. A failed attempt is repeated with the next connection: a new member has no data directory yet, and a disk can be full. A
   * disk that hangs does not hold up the member.
   */
  private async save(): Promise<void> {
    if (this.isSaving) return;
    this.isSaving = true;
    try {
      while (!this.isSaved) {
        this.isSaved = true;
        await replaceFile(this.path, `${JSON.stringify(Object.fromEntries(this.kept))}\n`);
      }
    } catch {
      this.isSaved = false;
    }
    this.isSaving = false;
  }
}

/** Empty if there is no such file. A damaged one is worth no more. */
function readAddresses(path: string): Map<string, readonly string[]> {
  try {
    const stored: unknown = JSON.parse(readFileSync(path, "utf8"));
    const entries = Object.entries(stored as object).filter(([, addresses]) => Array.isArray(addresses));
    return new Map(entries as [string, readonly string[]][]);
  } catch {
    return new Map();
  }
}
