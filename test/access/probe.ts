/** Looks into members: which handlers are entered, for whom, and which routes the extensions register. */
import type { Caller } from "../../src/core/auth/caller.js";
import { type CallContext, RpcStatus, StatusCode } from "../../src/http2/rpc.js";
import { withRequestListener } from "../../src/net/api/hear.js";
import type { Extension, ExtensionInstance } from "../../src/server/extension.js";
import { extensions } from "../../src/server/extensions.js";
import { sampleOf } from "./calls.js";

/** Marks the test's calls by gRPC, because members call each other too. Members and the proxy pass it on. */
export const testMetadata = { tracestate: "access=test" } as const;

export const stoppedText = "the test has stopped the call in its handler";

export interface Visit {
  readonly member: string;
  readonly path: string;
  /** As `Client` names it. */
  readonly user: string;
}

export class Probe {
  /** The paths that each extension has registered. */
  readonly routes = new Map<Extension, readonly string[]>();
  private readonly visits: Visit[] = [];

  /** The test's calls that have entered a handler since the last look. */
  takeVisits(): readonly Visit[] {
    return this.visits.splice(0);
  }

  /** All extensions, after one that stands directly before each handler. */
  extensionsOf(member: string): readonly Extension[] {
    const instance: ExtensionInstance = {
      wrapMethod: (method) =>
        withRequestListener(
          method,
          (_request, caller, call) => void this.note(member, method.path, caller, call),
        ),
    };
    return [{ configure: () => () => instance }, ...extensions.map((one) => this.notingRoutes(one))];
  }

  private note(member: string, path: string, { identity }: Caller, call: CallContext): void {
    if (call.way !== "json" && call.metadata("tracestate") !== testMetadata.tracestate) return;
    const user = identity.kind === "user" ? identity.name || "nameless" : identity.kind;
    this.visits.push({ member, path, user: user === "anonymous" ? "nobody" : user });
    if (sampleOf(path).isStopped) throw new RpcStatus(StatusCode.Aborted, stoppedText);
  }

  private notingRoutes(extension: Extension): Extension {
    const noting = (instance: ExtensionInstance): ExtensionInstance => ({
      ...instance,
      join: async (context) => {
        const hooks = (await instance.join?.(context)) ?? {};
        const paths = [hooks.endpoints, hooks.ownPort?.endpoints].flatMap((some) => [
          ...(some?.keys() ?? []),
        ]);
        if (paths.length > 0) this.routes.set(extension, paths);
        return hooks;
      },
    });
    return {
      ...extension,
      configure: (values) => {
        const open = extension.configure(values);
        return async (context) => noting(await open(context));
      },
    };
  }
}
