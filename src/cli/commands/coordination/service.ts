/** `service`: registers services and finds them by name. etcd has no such command. */

import { durationFlag, intFlag, listFlag, textFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { escapeControls } from "../../../base/text/printed-text.js";
import { GrpcCode, isClientError, isDenied } from "../../../client/errors.js";
import {
  RecipeError,
  type RegisterOptions,
  type ServiceFormatName,
  Services,
} from "../../../client/recipes/index.js";
import { retry, retryPolicy } from "../../../client/retry.js";
import { isMachineName } from "../../../fleet/rules/identity.js";
import {
  type CommandContext,
  type CommandSpec,
  type Subcommand,
  subcommands,
  untilAborted,
} from "../../command.js";
import { badArguments, cliError, failureText, onlyArgument, orFail, twoArguments } from "../../failure.js";
import { checkFlags, readCheck } from "./service-checks.js";

/** Runs `act` with the services that the flags describe. Errors of the recipe become bad arguments. */
async function withServices(
  { flags, host, session }: CommandContext,
  act: (services: Services) => Promise<void>,
): Promise<void> {
  const opened = await session();
  try {
    const services = new Services(opened.client(), {
      formats: flags.list("formats") as readonly ServiceFormatName[],
      domain: flags.text("domain"),
      dnsPrefix: flags.text("dns-prefix"),
      registratorPrefix: flags.text("registrator-prefix"),
      // Without them, it can still try the keys of the service that is named.
      readableKeys: async () =>
        (await import("../../history/readable-keys.js")).readableKeys(opened).then(
          ({ spans }) => spans,
          () => [],
        ),
      onUnreadable: (key) =>
        host.error(`left out, because it is no entry of a service: ${escapeControls(key)}\n`),
    });
    await act(services);
  } catch (error) {
    throw error instanceof RecipeError ? badArguments(error.message) : error;
  }
}

const serviceRegisterCommand: Subcommand = {
  use: "register [options] <name> <host:port>",
  summary: "Registers the address of a service while the service is healthy",
  description: `Writes the address of a service into the store and keeps it there until interrupted. Readers get it only while the check
succeeds, and not while the machine is about to reboot. If this process dies or loses its connection, the address disappears
after --ttl; it returns with the connection. The store may start later than this command.`,
  examples: `  quorate service register shop 10.0.0.7:8080 --check-http http://10.0.0.7:8080/health
  quorate service register db 10.0.0.7:5432 --check "pg_isready -h 10.0.0.7"`,
  flags: [
    ...checkFlags,
    durationFlag("check-interval", "time between two checks", "5s"),
    durationFlag("check-timeout", "a check that takes longer has failed", "3s"),
    intFlag("check-failures", "failed checks in a row after which the service is unhealthy", 1n),
    intFlag("check-passes", "passed checks in a row after which the service is healthy", 1n),
    intFlag("ttl", "seconds after which the address disappears if this process dies", 10n),
    intFlag(
      "min-healthy",
      "healthy instances that the service needs on other machines before this one reboots",
      1n,
    ),
    textFlag(
      "machine",
      "name under which this machine asks for a reboot (default: Zincati's id, or else the host name)",
    ),
    intFlag("priority", "priority in DNS; clients prefer the lowest", 10n),
    intFlag("weight", "weight in DNS, among the instances of one priority", 100n),
    textFlag("metadata", "JSON value for the format grpc"),
  ],
  hasNoDeadline: true,
  // The login waits for the store too.
  reportsLogIn: true,
  async run(context) {
    const { flags, host, positional } = context;
    const usage = "service register command needs 2 arguments, the name and host:port";
    const [name, address] = twoArguments(positional, usage);
    const details = { check: readCheck(flags), ...readDetails(flags) };
    const interrupted = host.untilInterrupted();
    const options: RegisterOptions = {
      ...details,
      onWarning({ message, cause }) {
        const advice = isDenied(cause) ? "; see docs/develop/service-discovery.md#permissions" : "";
        host.error(`Warning: ${escapeControls(message)}${advice}\n`);
      },
      onChange(problem) {
        if (problem === undefined) host.out(`${name} is at ${address}\n`);
        else host.error(`${name} is not at ${address}: ${escapeControls(failureText(problem))}\n`);
      },
    };
    await withServices(context, async (services) => {
      const entry = await whenReached(() => services.register(name, address, options), interrupted);
      await untilAborted(interrupted);
      await entry?.close();
    });
  },
};

/** Repeats `act` until the store answers: the machine may have started this command first. Undefined if `interrupted` ends it before. */
function whenReached<Value>(act: () => Promise<Value>, interrupted: AbortSignal): Promise<Value | undefined> {
  const over = untilAborted(interrupted).then(() => undefined);
  const attempt = () => (interrupted.aborted ? over : Promise.race([act(), over]));
  return retry(retryPolicy("command"), attempt, { signal: interrupted });
}

/** Errors: CliFailure. */
function readDetails(flags: FlagValues): RegisterOptions {
  const number = (name: string, least: number, most = 2 ** 31): number => {
    const value = flags.int(name);
    if (value < least) throw badArguments(`--${name} must be at least ${least}`);
    if (value > most) throw badArguments(`--${name} must be at most ${most}`);
    return Number(value);
  };
  // DNS has 16 bits for each.
  const dnsNumber = (name: string) => (flags.isGiven(name) ? number(name, 1, 0xffff) : undefined);
  const [metadata, machine] = [flags.text("metadata"), flags.text("machine")];
  if (flags.int("ttl") < 1n) throw badArguments("--ttl must be at least 1 second");
  if (flags.isGiven("machine") && !isMachineName(machine))
    throw badArguments("--machine needs a name of 1 to 256 characters");
  for (const name of ["check-interval", "check-timeout"])
    if (flags.durationMs(name) <= 0) throw badArguments(`--${name} must be longer than 0`);
  return {
    ttlSeconds: flags.number("ttl"),
    checkIntervalMs: flags.durationMs("check-interval"),
    checkTimeoutMs: flags.durationMs("check-timeout"),
    checkFailures: number("check-failures", 1),
    checkPasses: number("check-passes", 1),
    minHealthy: number("min-healthy", 0),
    machine: machine || undefined,
    priority: dnsNumber("priority"),
    weight: dnsNumber("weight"),
    metadata:
      metadata === ""
        ? undefined
        : orFail(
            () => JSON.parse(metadata),
            (why) => badArguments(`--metadata is no JSON: ${why}`),
          ),
  };
}

function readName(positional: readonly string[], command: string): string {
  return onlyArgument(positional, `service ${command} command needs 1 argument, the name of the service`);
}

const serviceListCommand: Subcommand = {
  use: "list [options] [start of the name]",
  summary: "Lists services, their addresses and their health",
  description: `Lists the services whose name begins with the argument, as far as the user may read them. An instance that readers do
not get has its state, its host, the time and the reason after its address. The entries of Go's resolver have no
prefix of their own, so they are searched only with an argument.`,
  async run(context) {
    if (context.positional.length > 1) throw badArguments("service list command needs at most 1 argument");
    const session = await context.session();
    await withServices(context, async (services) => {
      const found = await services.list(context.positional[0], session.startClock()());
      session.printer.print({ kind: "serviceList", services: found });
    });
  },
};

const serviceResolveCommand: Subcommand = {
  use: "resolve [options] <name>",
  summary: "Prints the addresses of a service",
  description: "Prints the addresses of a service. The exit code is 1 if there is none.",
  async run(context) {
    const name = readName(context.positional, "resolve");
    const session = await context.session();
    await withServices(context, async (services) => {
      const instances = await services.resolve(name, session.startClock()());
      if (instances.length === 0) {
        throw cliError(`service ${JSON.stringify(name)} has no address`);
      }
      session.printer.print({ kind: "service", service: { name, instances } });
    });
  },
};

const serviceWatchCommand: Subcommand = {
  use: "watch [options] <name>",
  summary: "Prints the addresses of a service, and again after each change",
  description: `Prints the addresses of a service in one line, and all of them again after each change, until interrupted. The line
is empty while the service has none.`,
  hasNoDeadline: true,
  async run(context) {
    const name = readName(context.positional, "watch");
    const signal = context.host.untilInterrupted();
    const { printer } = await context.session();
    await withServices(context, async (services) => {
      try {
        for await (const instances of services.watch(name, { signal })) {
          if (printer.format === "simple") {
            context.host.out(`${instances.map(({ address }) => escapeControls(address)).join(" ")}\n`);
          } else printer.print({ kind: "service", service: { name, instances } });
        }
      } catch (error) {
        if (!signal.aborted || !isClientError(error, GrpcCode.Canceled)) throw error;
      }
    });
  },
};

export const serviceCommand: CommandSpec = {
  use: "service <subcommand>",
  sharedFlags: [
    listFlag(
      "formats",
      "formats of the entries: grpc (Go's resolver), dns (SkyDNS, CoreDNS), registrator",
      "grpc,dns",
    ),
    textFlag("domain", "domain of the names in the format dns", "skydns.local"),
    textFlag("dns-prefix", "key prefix of the format dns", "/skydns"),
    textFlag("registrator-prefix", "key prefix of the format registrator", "/services"),
  ],
  children: subcommands(
    serviceRegisterCommand,
    serviceListCommand,
    serviceResolveCommand,
    serviceWatchCommand,
  ),
};
