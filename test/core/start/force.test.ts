/** --force-new-cluster beside other members. A wrong decision lets a copy write to its original cluster, or gives two clusters. */
import { expect, test } from "vitest";
import {
  type FlagUse,
  type ForceHistory,
  flagUseOf,
  forceStep,
  isLeftWithDamage,
  type StoredPlace,
} from "../../../src/core/start/force.js";
import { clustersIn, type PeerReport } from "../../../src/core/start/waiting.js";
import { member, processOf, silent, waiting } from "./heard.js";

type Facts = Partial<StoredPlace> & { readonly isDialled?: boolean };

/** Of a process with the data and all flags of a, after its announcements. */
function stepOf({ isDialled = false, ...facts }: Facts, answers: readonly PeerReport[]) {
  const place = {
    memberId: 1n,
    peerUrls: ["http://a"],
    isAdvertised: true,
    hasOwnList: false,
    flagUse: "fresh" as const,
    unlistedUrls: [],
  };
  return forceStep({ ...place, ...facts }, { answers, self: processOf("a"), announcements: 2, isDialled });
}

const isDialled = true;
/** A member of a cluster that has removed a, and so calls it no more. */
const withoutA = member("c", { a: { id: 3n } });

test.each<[string, Facts, PeerReport[]]>([
  [
    "its original answers at the stored URL, although a peer has called",
    { isDialled },
    [member("a"), member("b")],
  ],
  ["it has a list of its own, although a peer has called", { isDialled, hasOwnList: true }, [member("b")]],
  ["a process with data, which would call the member, has not called", {}, [waiting("b", { hasData: true })]],
  ["one of two members would call, and has not", {}, [member("b"), withoutA]],
])("a process waits as a copy if %s", (_name, facts, answers) => {
  expect(stepOf(facts, answers)).toMatchObject({ kind: "wait", reason: { code: "force_copy" } });
});

test.each<[string, Facts, PeerReport[]]>([
  [
    "another member answers at an address of the service that has its URL",
    { isDialled },
    [{ ...member("b"), at: { url: "http://a", address: "192.0.2.2" } }],
  ],
  ["it was removed, and is stored under another spelling", { isAdvertised: false }, [waiting("a"), withoutA]],
  [
    "only a member outside its list has data",
    { isDialled, unlistedUrls: ["http://d"] },
    [silent("b"), member("d")],
  ],
])("a member ignores the flag, and reads the answers for its removal, if %s", (_name, facts, answers) => {
  expect(stepOf(facts, answers)).toEqual({
    kind: "start",
    warning: expect.objectContaining({ code: "force_ambiguous" }),
    clusters: clustersIn(answers),
  });
});

const damaged = waiting("b", { hasData: true, isDamaged: true });

test.each<[string, PeerReport[], boolean]>([
  ["only damaged data are left", [damaged, silent("c")], true],
  ["the others are silent or empty", [silent("b"), waiting("c")], false],
  ["another member runs", [damaged, member("c")], false],
  ["another process has intact data", [damaged, waiting("c", { hasData: true })], false],
])("whether a member that has ignored the flag decides again when %s", (_name, others, decidesAgain) => {
  expect(isLeftWithDamage([member("a"), ...others], "a")).toBe(decidesAgain);
});

test.each<[string, Partial<ForceHistory>, FlagUse]>([
  ["was just added", { earlierUse: "none" }, "fresh"],
  ["has stayed at a member that is still alone", { hasMetOther: false }, "fresh"],
  ["has stayed at one of three voters", {}, "forgotten"],
  ["has stayed at one of two voters", { isInEveryQuorum: true }, "forgotten"],
  ["is in a newly written file of one of three voters", { isRewritten: true }, "forgotten"],
  ["is in a newly written file of one of two", { isInEveryQuorum: true, isRewritten: true }, "repeated"],
  [
    "has never forced this member",
    { earlierUse: "unused", isInEveryQuorum: true, isRewritten: true },
    "forgotten",
  ],
])("a flag that %s", (_name, facts, use) => {
  const stayed = {
    earlierUse: "forced",
    hasMetOther: true,
    isInEveryQuorum: false,
    isRewritten: false,
  } as const;
  expect(flagUseOf({ ...stayed, ...facts })).toBe(use);
});
