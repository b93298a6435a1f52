/** Turns the lines of a file into pairs. It follows where exports begin and end, verifies them, and chooses the reading of each line. */
import { Checksum } from "./checksum.js";
import { type ExchangedPair, FormatError, type Line, type Reading } from "./format.js";
import { base64Ambiguity, bytesOf, checkNotEscaped, readsAsBase64 } from "./readings.js";

type LineOf<Kind> = Extract<Line, { readonly kind: Kind }>;

interface OpenExport {
  /** Undefined for an export of chosen keys. */
  readonly prefix: Uint8Array | undefined;
  readonly line: number;
  readonly reading: Reading;
  readonly checksum: Checksum;
}

export class Contents {
  /** The prefixes of the complete exports so far. Several can follow each other. */
  readonly exported: Uint8Array[] = [];
  /** The export whose last line has not come yet. */
  private open: OpenExport | undefined;
  private hasEndedExport = false;
  private hasLoosePairs = false;
  /** The first key, as long as all keys and values read as base64. */
  private base64Key: string | undefined;

  /** `chosen`: the user's reading for pairs outside an export. */
  constructor(
    private readonly isTable: boolean,
    private readonly chosen: Reading | undefined,
  ) {}

  get isEmpty(): boolean {
    return !this.hasLoosePairs && !this.hasEndedExport;
  }

  /** Undefined unless an export lacks its last line so far. */
  get cutOffText(): string | undefined {
    return (
      this.open &&
      `the export that begins in line ${this.open.line} is cut off: its last line, ${this.endText}, is missing`
    );
  }

  /** `number` counts lines from 1. Errors: FormatError. */
  add(line: Line, number: number): ExchangedPair | undefined {
    if (line.kind === "pair")
      return this.open === undefined ? this.loosePair(line) : this.pair(line, this.open);
    if (line.kind === "begin") this.begin(line, number);
    else this.end(line);
    return undefined;
  }

  /** Call it after the last line. Errors: FormatError with choices. */
  checkUnambiguous(): void {
    if (this.base64Key !== undefined) throw base64Ambiguity(this.base64Key);
  }

  private get endText(): string {
    return this.isTable ? 'the row with "end" in the column export' : 'the one with "export":"end"';
  }

  private begin({ prefix: field, reading }: LineOf<"begin">, line: number): void {
    if (this.cutOffText !== undefined) throw new FormatError(this.cutOffText);
    if (this.hasLoosePairs) throw new FormatError("an export begins here. Move the keys above into it");
    if (this.chosen === "base64")
      throw new FormatError("an export begins here, which cannot be read as base64");
    const prefix = field === undefined ? undefined : bytesOf(field, reading, "prefix");
    this.open = { prefix, line, reading, checksum: new Checksum(prefix) };
  }

  private end({ checksum }: LineOf<"end">): void {
    const { open } = this;
    if (open === undefined) throw new FormatError("an export ends here whose first line is missing");
    this.open = undefined;
    if (checksum !== undefined && checksum !== open.checksum.text)
      throw new FormatError(
        `the export that begins in line ${open.line} does not match its checksum, so it is damaged or was edited. If you edited it, ${this.isTable ? 'leave only "end" in this row' : 'replace this line with {"export":"end"}'}. Otherwise use another copy, or export again`,
      );
    this.hasEndedExport = true;
    if (open.prefix !== undefined) this.exported.push(open.prefix);
  }

  private pair(line: LineOf<"pair">, { reading, checksum }: OpenExport): ExchangedPair {
    const pair = pairOf(line, reading);
    checksum.add(pair);
    return pair;
  }

  private loosePair(line: LineOf<"pair">): ExchangedPair {
    if (this.hasEndedExport)
      throw new FormatError(`this key follows the end of the export. Move it above ${this.endText}`);
    const { chosen, isTable } = this;
    const { key, value } = line;
    if (chosen === undefined && isTable) {
      checkNotEscaped(key, "key");
      checkNotEscaped(value, "value");
    }
    if (chosen === undefined && (!this.hasLoosePairs || this.base64Key !== undefined))
      this.base64Key = readsAsBase64(key) && readsAsBase64(value) ? (this.base64Key ?? key) : undefined;
    this.hasLoosePairs = true;
    // Only tables have escaped cells.
    return pairOf(line, chosen === "base64" || (isTable && chosen !== undefined) ? chosen : "text");
  }
}

function pairOf(line: LineOf<"pair">, reading: Reading): ExchangedPair {
  const key = bytesOf(line.key, reading, "key");
  if (key.length === 0) throw new FormatError("it has no key");
  return { key, value: bytesOf(line.value, reading, "value"), lease: line.lease };
}
