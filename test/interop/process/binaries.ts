import { describe, test } from "vitest";
import {
  etcdBinary,
  isAtLeast,
  ourBinary,
  type ServerBinary,
} from "../../support/processes/server-binary.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { chosenTargets, isMissing } from "../targets.js";

/** A test of one server process, which it starts itself. */
export interface ProcessCase {
  readonly title: string;
  /** The etcd version that introduced the behaviour. */
  readonly since?: readonly [major: number, minor: number];
  /** The reason if the test is only for our server. */
  readonly oursAlone?: string;
  /** The reason if our server behaves differently. Then only etcd is tested. */
  readonly etcdAlone?: string;
  readonly run: (binary: ServerBinary) => Promise<void>;
}

/** Registers the cases for our server and for etcd, if targets of them are selected. */
export function describeBinaries(cases: readonly ProcessCase[]): void {
  const kinds = [
    { name: "quorate", find: ourBinary },
    { name: "etcd", find: etcdBinary },
  ];
  for (const { name, find } of kinds) {
    if (!chosenTargets().some((target) => target.startsWith(name))) continue;
    describe(name, () => {
      const binary = find();
      if (isMissing(binary)) {
        leaveOut(
          cases.map((each) => each.title),
          binary.missing,
        );
        return;
      }
      for (const each of cases) register(each, binary);
    });
  }
}

function register(each: ProcessCase, binary: ServerBinary): void {
  const { title, since, oursAlone, etcdAlone } = each;
  const otherAlone = binary.ours ? etcdAlone : oursAlone;
  if (since !== undefined && !isAtLeast(binary.version, ...since)) {
    test.skip(`${title} (left out: needs ${since.join(".")}, this is ${binary.version})`, () => undefined);
  } else if (otherAlone === undefined) {
    test(title, () => each.run(binary));
  } else {
    test.skip(`${title} (left out: ${otherAlone})`, () => undefined);
  }
}
