/** An administrator who enables authentication, and then adds and deletes users at the primary. Every caller has root's certificate. */
import type { QuorateClient } from "../../../src/client/client.js";
import { GrpcCode, QuorateClientError } from "../../../src/client/errors.js";
import { Dice } from "../../support/dice.js";
import type { ProgramDeps } from "./clients.js";
import type { Operator } from "./operator.js";

const options = { timeoutMs: 2_000 };
const changeEveryUs = 1_000_000;

export class UserAdministrator {
  private readonly dice: Dice;
  private stopped = false;

  constructor(private readonly deps: ProgramDeps & { readonly operator: Pick<Operator, "active"> }) {
    this.dice = Dice.of(deps.options.seed, "users");
  }

  stop(): void {
    this.stopped = true;
  }

  async run(): Promise<void> {
    const { world, operator } = this.deps;
    while (!this.stopped && this.deps.options.faults.includes("users")) {
      await world.pause(this.dice.exponential(changeEveryUs));
      if (this.stopped) return;
      try {
        await this.change(world.client(operator.active, world.clusters[operator.active].urls));
      } catch (error) {
        if (!(error instanceof QuorateClientError)) throw error;
      }
    }
  }

  private async change({ auth }: QuorateClient): Promise<void> {
    // A failover may lose any of these steps.
    if (!(await auth.status(options)).enabled) {
      await auth.userAdd("root", { noPassword: true, ...options }).catch(unlessItExists);
      await auth.userGrantRole("root", "root", options);
      await auth.enable(options);
      return;
    }
    const name = `u${this.dice.below(4)}`;
    if (this.dice.chance(0.6)) await auth.userAdd(name, { noPassword: true, ...options });
    else await auth.userDelete(name, options);
  }
}

function unlessItExists(error: unknown): void {
  if (!(error instanceof QuorateClientError) || error.code !== GrpcCode.FailedPrecondition) throw error;
}
