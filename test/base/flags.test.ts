import { expect, test } from "vitest";
import { parseArguments } from "../../src/base/flags/arguments.js";
import {
  durationFlag,
  type FlagSpec,
  intFlag,
  listFlag,
  switchFlag,
  textFlag,
} from "../../src/base/flags/flag-spec.js";
import { flagUsages } from "../../src/base/flags/usages.js";

const specs: readonly FlagSpec[] = [
  { ...textFlag("write-out", "format", "simple"), short: "w" },
  switchFlag("prefix", "all below"),
  { ...switchFlag("hex", "in hexadecimal"), short: "x" },
  { ...switchFlag("interactive", "ask"), short: "i" },
  intFlag("limit", "how many"),
  durationFlag("command-timeout", "how long", "5s"),
  listFlag("endpoints", "where", "127.0.0.1:2379"),
];
const parse = (...argv: string[]) => parseArguments(specs, argv);

test("flags may be anywhere before --, with = or a space before the value", () => {
  const { flags, positional } = parse(
    "a",
    "--limit=3",
    "--command-timeout",
    "1m30s",
    "b",
    "--",
    "--prefix",
    "-c",
  );
  expect(positional).toEqual(["a", "b", "--prefix", "-c"]);
  expect([flags.int("limit"), flags.durationMs("command-timeout"), flags.bool("prefix")]).toEqual([
    3n,
    90_000,
    false,
  ]);
});

test("short flags accept an attached value, = or the next word, and boolean ones can be combined", () => {
  for (const argv of [["-wjson"], ["-w=json"], ["-w", "json"]]) {
    expect(parse(...argv).flags.text("write-out")).toBe("json");
  }
  const { flags } = parse("-ix", "-wfields");
  expect([flags.bool("interactive"), flags.bool("hex"), flags.text("write-out")]).toEqual([
    true,
    true,
    "fields",
  ]);
});

test("a boolean takes its value only after =, never from the next word", () => {
  const { flags, positional } = parse("--prefix", "false", "--hex=f");
  expect([flags.bool("prefix"), flags.bool("hex"), flags.isGiven("hex"), positional]).toEqual([
    true,
    false,
    true,
    ["false"],
  ]);
});

test("a repeated list flag adds values, and its first use replaces the default", () => {
  expect(parse().flags.list("endpoints")).toEqual(["127.0.0.1:2379"]);
  expect(parse("--endpoints", "a,b", "--endpoints=c").flags.list("endpoints")).toEqual(["a", "b", "c"]);
  expect(parse("--endpoints=").flags.list("endpoints")).toEqual([]);
});

test("a single dash is an argument, and the last of two equal flags wins", () => {
  const { flags, positional } = parse("-", "--limit", "1", "--limit", "2");
  expect([positional, flags.int("limit")]).toEqual([["-"], 2n]);
});

test.each([
  [["--nope"], "unknown flag: --nope"],
  [["---x"], "bad flag syntax: ---x"],
  [["-q"], "unknown shorthand flag: 'q' in -q"],
  [["-xq"], "unknown shorthand flag: 'q' in -q"],
  [["-w"], "flag needs an argument: 'w' in -w"],
  [["--limit"], "flag needs an argument: --limit"],
  [
    ["--limit", "x"],
    'invalid argument "x" for "--limit" flag: strconv.ParseInt: parsing "x": invalid syntax',
  ],
  [
    ["--prefix=x"],
    'invalid argument "x" for "--prefix" flag: strconv.ParseBool: parsing "x": invalid syntax',
  ],
  [
    ["-x=maybe"],
    'invalid argument "maybe" for "-x, --hex" flag: strconv.ParseBool: parsing "maybe": invalid syntax',
  ],
  [
    ["--command-timeout=5"],
    'invalid argument "5" for "--command-timeout" flag: time: missing unit in duration "5"',
  ],
])("%j is refused in pflag's words", (argv, message) => {
  expect(() => parse(...argv)).toThrow(message);
});

test("usage texts are aligned in one column, with defaults that are not zero", () => {
  expect(flagUsages(specs)).toBe(
    [
      "      --command-timeout duration   how long (default 5s)",
      "      --endpoints strings          where (default [127.0.0.1:2379])",
      "  -x, --hex                        in hexadecimal",
      "  -i, --interactive                ask",
      "      --limit int                  how many",
      "      --prefix                     all below",
      '  -w, --write-out string           format (default "simple")',
      "",
    ].join("\n"),
  );
});
