/** Which host runs which services, and how it asks for its reboot. */
import { createHash } from "node:crypto";

export interface HostPlan {
  readonly name: string;
  /** In the form of Zincati's ids. */
  readonly id: string;
  readonly group: string;
  readonly services: readonly string[];
  readonly asksBy: "fleetlock" | "recipe";
  /** True if it reports its start before its services run, as Zincati may. */
  readonly reportsEarly: boolean;
}

export const groups = ["blue", "green"] as const;

/** It runs on every host, and the bad update breaks it. */
export const commonService = "web";
/** Each of these services can spare one host at a time. Their hosts are in both groups, and ask in both ways. */
const scarceServices: Readonly<Record<string, readonly number[]>> = { pair: [0, 3], ledger: [4, 5, 6, 7] };
/** Each host runs one of them. */
const spreadServices = ["auth", "cart", "mail", "media", "pay", "search", "stock"];

export const serviceNames = [commonService, ...Object.keys(scarceServices), ...spreadServices];

/** With fewer hosts, a service would have a single instance, which nothing protects. */
export const hostsMin = 2 * spreadServices.length;

export function minHealthyOf(service: string): number {
  return (scarceServices[service]?.length ?? 2) - 1;
}

export function planHosts(count: number): readonly HostPlan[] {
  if (count < hostsMin) throw new Error(`the fleet needs at least ${hostsMin} hosts`);
  return Array.from({ length: count }, (_, at) => {
    const name = `host-${at + 1}`;
    const scarce = Object.keys(scarceServices).filter((service) => scarceServices[service]!.includes(at));
    return {
      name,
      id: createHash("sha256").update(name).digest("hex").slice(0, 32),
      group: groups[at % groups.length]!,
      services: [commonService, spreadServices[at % spreadServices.length]!, ...scarce],
      asksBy: at % 4 < 2 ? "fleetlock" : "recipe",
      reportsEarly: at % 3 === 0,
    };
  });
}
