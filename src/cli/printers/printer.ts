/** The output formats. */

import { CliFailure, ExitCode } from "../failure.js";
import { outputFormats } from "../global-flags.js";
import type { Printable, Render } from "./printable.js";

type OutputFormat = (typeof outputFormats)[number];

export interface Printer {
  readonly format: OutputFormat;
  /** Prints an item. Errors: CliFailure if the format does not support it. */
  print(item: Printable): void;
}

type Write = (text: string | Uint8Array) => void;

async function loadRender(format: OutputFormat): Promise<Render> {
  switch (format) {
    case "simple":
      return (await import("./simple.js")).renderSimple;
    case "fields":
      return (await import("./fields.js")).renderFields;
    case "json":
      return (await import("./json.js")).renderJson;
    case "protobuf":
      return (await import("./protobuf.js")).renderProtobuf;
    case "table":
      return (await import("./table.js")).renderTable;
  }
}

/** Loads the printer for an output format. Errors: CliFailure for an unknown format. */
export async function loadPrinter(
  name: string,
  hex: boolean,
  write: Write,
  columns = Number.POSITIVE_INFINITY,
): Promise<Printer> {
  const format = outputFormats.find((candidate) => candidate === name);
  if (format === undefined) {
    const text = `unsupported output format ${JSON.stringify(name)}, expecting ${outputFormats.join(", ")}`;
    throw new CliFailure(ExitCode.BadFeature, text);
  }
  const render = await loadRender(format);
  return {
    format,
    print(item) {
      const output = render(item, hex, columns);
      if (output === undefined) {
        throw new CliFailure(ExitCode.BadFeature, `${format} not supported as output format`);
      }
      if (typeof output === "string" || output instanceof Uint8Array) write(output);
      else for (const chunk of output) write(chunk);
    },
  };
}
