/** The output formats. */

import { ProtoWriter } from "../../base/protobuf/protowire.js";
import { CliFailure, ExitCode } from "../failure.js";
import { outputFormats } from "../global-flags.js";
import type { CliHost } from "../host.js";
import type { Chunk } from "../standard-output.js";
import type { Printable, Render } from "./printable.js";

type OutputFormat = (typeof outputFormats)[number];

export interface Printer {
  readonly format: OutputFormat;
  /** Prints an item, which is formatted as the reader takes it, and so must not change. Errors: CliFailure if the format does not support it. */
  print(item: Printable): void;
}

/** The capacity of a pipe on Linux. A reader works on one chunk while the next is formatted. */
const chunkBytes = 64 * 1024;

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
  host: Pick<CliHost, "outChunks">,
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
      const parts = render(item, hex, columns);
      if (parts === undefined) {
        throw new CliFailure(ExitCode.BadFeature, `${format} not supported as output format`);
      }
      host.outChunks(chunksOf(parts));
    },
  };
}

/** Joins short parts, so that they share a write. A chunk of nothing but text stays a string, which the host may have to escape. */
function* chunksOf(parts: Iterable<Chunk>): Generator<Chunk> {
  const bytes = new ProtoWriter();
  let text = "";
  const encodeText = (): void => {
    if (text !== "") bytes.raw(Buffer.from(text));
    text = "";
  };
  function* flush(): Generator<Chunk> {
    if (bytes.length > 0) {
      encodeText();
      yield bytes.finish();
    } else if (text !== "") yield text;
    bytes.reset();
    text = "";
  }
  for (const part of parts) {
    if (typeof part === "string") text += part;
    else if (part.length >= chunkBytes) {
      yield* flush();
      yield part;
    } else {
      encodeText();
      bytes.raw(part);
    }
    if (bytes.length + text.length >= chunkBytes) yield* flush();
  }
  yield* flush();
}
