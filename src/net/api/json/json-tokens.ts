/**
 * Cuts the JSON of one request into tokens, and checks its syntax. `JSON.parse` alone would not do: it rounds integers beyond
 * 2^53, keeps the last of two fields with one name, and does not say where a refused value stands.
 */
import { limits } from "../../../base/limits.js";
import { RpcStatus, StatusCode } from "../../../http2/rpc.js";

/** "a" is a literal: a number, `true`, `false` or `null`. */
type TokenKind = "{" | "}" | "[" | "]" | '"' | "a";

/** What may come next, and the error for anything else, in the words of Go's parser: etcd returns its errors. */
const states = {
  value: { takes: '"{[a', error: "looking for beginning of value" },
  firstValue: { takes: '"{[]a', error: "looking for beginning of value" },
  name: { takes: '"', error: "looking for beginning of object key string" },
  firstName: { takes: '"}', error: "looking for beginning of object key string" },
  colon: { takes: ":", error: "after object key" },
  afterValueInObject: { takes: ",}", error: "after object key:value pair" },
  afterValueInList: { takes: ",]", error: "after array element" },
} as const;

const blanks = " \t\r\n";
const separators = ',:"{}[]';
const literalEnd = /[,:"{}[\] \t\r\n]/g;
const literals = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?)$/;
// biome-ignore lint/suspicious/noControlCharactersInRegex: JSON allows these only as escapes.
const escapeOrControl = /[\\\0-\x1f]/;
const escapedSurrogate = /\\u[dD][89a-fA-F]/;

/** Longest part of a request in an error, in characters. A value can have megabytes. */
const quotedLengthMax = 200;

export class JsonTokens {
  private kind: TokenKind = "{";
  /** A literal; or a string as it is written, without its quotes. */
  text = "";
  count = 0;
  private at = 0;
  private tokenAt = 0;
  private state: (typeof states)[keyof typeof states] = states.value;
  private readonly open: ("{" | "[")[] = [];

  constructor(private readonly json: string) {}

  get depth(): number {
    return this.open.length;
  }

  is(kind: TokenKind): boolean {
    return this.kind === kind;
  }

  /** Reads the next token. Throws RpcStatus InvalidArgument, also if there is none. */
  next(): void {
    const { json } = this;
    for (; this.at < json.length; this.at++) {
      const character = json[this.at]!;
      if (blanks.includes(character)) continue;
      const kind = separators.includes(character) ? character : "a";
      const { takes, error } = this.state;
      if (!takes.includes(kind)) throw invalidArgument(`invalid character '${character}' ${error}`);
      if (kind === ":") this.state = states.value;
      else if (kind === ",") this.state = this.isInObject ? states.name : states.value;
      else {
        this.token(kind as TokenKind);
        return;
      }
    }
    throw unexpectedEnd();
  }

  /** The characters that `text` stands for. Throws RpcStatus InvalidArgument. */
  characters(): string {
    const { text } = this;
    if (!escapeOrControl.test(text)) return text;
    let characters: string;
    try {
      characters = JSON.parse(`"${text}"`) as string;
    } catch {
      throw this.syntaxFault(`invalid string ${this.written()}`);
    }
    if (escapedSurrogate.test(text) && !characters.isWellFormed())
      throw this.fault((written) => `half of a surrogate pair in ${written}`);
    return characters;
  }

  /** The same for base64. What is not allowed there needs no check of the syntax. */
  base64Characters(): string {
    const { text } = this;
    return text.includes("\\") || text.includes("\n") || text.includes("\r") ? this.characters() : text;
  }

  /** Returns the error for the last token, in the form of protojson's errors. `reason` may name the token. */
  fault(reason: (written: string) => string): RpcStatus {
    return invalidArgument(`proto: (${this.positionText()}): ${reason(this.written())}`);
  }

  /** Returns the error for the last token if another kind of token must stand there. */
  unexpected(): RpcStatus {
    return this.syntaxFault(`unexpected token ${this.written()}`);
  }

  private get isInObject(): boolean {
    return this.open[this.open.length - 1] === "{";
  }

  private token(kind: TokenKind): void {
    this.kind = kind;
    this.count++;
    this.tokenAt = this.at;
    if (kind === '"') this.string();
    else if (kind === "a") this.literal();
    else {
      this.text = kind;
      this.at++;
      if (kind === "{" || kind === "[") this.begin(kind);
      else {
        this.open.pop();
        this.valueEnds();
      }
    }
  }

  private begin(bracket: "{" | "["): void {
    if (this.depth === limits.jsonDepthMax)
      throw invalidArgument(`invalid character '${bracket}' exceeded max depth`);
    this.open.push(bracket);
    this.state = bracket === "{" ? states.firstName : states.firstValue;
  }

  private string(): void {
    const { json, state } = this;
    const from = this.at + 1;
    const end = stringEnd(json, from);
    if (end < 0) throw unexpectedEnd();
    this.text = json.slice(from, end);
    this.at = end + 1;
    if (state === states.name || state === states.firstName) this.state = states.colon;
    else this.valueEnds();
  }

  private literal(): void {
    const { json } = this;
    literalEnd.lastIndex = this.at;
    this.at = literalEnd.exec(json)?.index ?? json.length;
    if (this.at === json.length && this.depth > 0) throw unexpectedEnd();
    this.text = json.slice(this.tokenAt, this.at);
    if (!literals.test(this.text)) throw this.syntaxFault(`invalid value ${this.written()}`);
    this.valueEnds();
  }

  private valueEnds(): void {
    this.state = this.isInObject ? states.afterValueInObject : states.afterValueInList;
  }

  private syntaxFault(reason: string): RpcStatus {
    return invalidArgument(`proto: syntax error (${this.positionText()}): ${reason}`);
  }

  /** The last token as it is written, shortened. */
  private written(): string {
    const text = this.json.slice(this.tokenAt, this.at);
    return text.length <= quotedLengthMax ? text : `${text.slice(0, quotedLengthMax)}…`;
  }

  /** Where the last token begins. Both numbers count from 1. */
  private positionText(): string {
    const lines = this.json.slice(0, this.tokenAt).split("\n");
    return `line ${lines.length}:${lines.at(-1)!.length + 1}`;
  }
}

export function invalidArgument(text: string): RpcStatus {
  return new RpcStatus(StatusCode.InvalidArgument, text);
}

function unexpectedEnd(): RpcStatus {
  return invalidArgument("unexpected EOF");
}

/** Returns the position of the quote that ends a string, or -1. */
function stringEnd(json: string, from: number): number {
  for (let end = json.indexOf('"', from); end >= 0; end = json.indexOf('"', end + 1)) {
    let before = end;
    while (before > from && json[before - 1] === "\\") before--;
    if ((end - before) % 2 === 0) return end;
  }
  return -1;
}
