/** What the disasters and their checks need of the operator (operator.ts). */
import type { StandbyStatusResponse } from "../../../src/gen/quorate.js";
import type { AnySite, SiteName } from "./link.js";

export type Outcome = "promoted" | "refused";

export interface Commands {
  active: SiteName;
  status(site: AnySite): Promise<StandbyStatusResponse | undefined>;
  promote(site: AnySite, how: { readonly afterLastWrite: boolean }): Promise<Outcome>;
  askToFollow(site: AnySite, primary: AnySite): Promise<void>;
  settle(): Promise<void>;
}
