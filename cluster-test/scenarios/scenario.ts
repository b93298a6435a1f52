/** One long test with real processes. It throws at the first broken promise. */
import type { ServerBinary } from "../../test/support/processes/server-binary.js";
import type { OverloadOptions } from "./overload/options.js";

export interface ScenarioContext {
  readonly binary: ServerBinary;
  /** Number of rounds; undefined: the default of the scenario. */
  readonly rounds: number | undefined;
  /** The commit that `upgrade` and `mix` begin with. Undefined: the default of the scenario. */
  readonly from: string | undefined;
  /** For `mix`. Undefined: the default of the scenario. */
  readonly minutes: number | undefined;
  readonly members: number | undefined;
  readonly etcd: number | undefined;
  readonly standby: boolean;
  readonly selfManaged: boolean;
  readonly seed: number | undefined;
  /** Kinds of faults, by name. Undefined: all. */
  readonly faults: readonly string[] | undefined;
  /** For `mix`, `never-worse` and `overload`: the one-way delay of all links between members. */
  readonly linkDelayMs: number | undefined;
  /** For `degraded`, `never-worse` and `overload`. Undefined: the default of the scenario. */
  readonly seconds: number | undefined;
  readonly programs: readonly string[] | undefined;
  readonly client: string | undefined;
  readonly secure: boolean;
  readonly oneEndpoint: boolean;
  /** For `never-worse`: how clients authenticate. Undefined: each way in turn. */
  readonly login: string | undefined;
  /** For `container`. Undefined: each size in turn. */
  readonly memoryMib: number | undefined;
  readonly overload: OverloadOptions;
  /** For `planted-bugs`: those to look for. Undefined: all. */
  readonly bugs: readonly string[] | undefined;
  /** A saved plan, to be run instead of one that is drawn. */
  readonly plan: string | undefined;
  /** How long a failed plan may be repeated to make it shorter. */
  readonly shrinkMinutes: number | undefined;
  readonly log: (line: string) => void;
}

/** A release check has a `JudgedReport`, and fails if that shows a part that judged nothing (judged.ts). */
export interface Scenario<Report extends object = object> {
  readonly name: string;
  /** What happens in the scenario, and what is checked. */
  readonly about: string;
  /** Returns a report, which is printed as JSON. Throws CannotRun if the host lacks what the scenario needs. */
  readonly run: (context: ScenarioContext) => Promise<Report>;
}
