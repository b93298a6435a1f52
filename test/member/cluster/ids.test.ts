import { describe, expect, test } from "vitest";
import { clusterIdOf, formatId, memberIdOf } from "../../../src/member/cluster/ids.js";

/** The expected ids are from the log of an etcd 3.7.1 with the same flags. */
describe("members of both programs compute the same ids from the same flags", () => {
  test("a single initial member", () => {
    const id = memberIdOf(["http://127.0.0.1:28380"], "etcd-cluster", undefined);
    expect(formatId(id)).toBe("474f8fd6da73ef6f");
    expect(formatId(clusterIdOf([id]))).toBe("453f7fb4630f4889");
  });

  test("three initial members with their own token, one of them with two URLs in any order", () => {
    const a = memberIdOf(["http://127.0.0.1:28480"], "tok-1", undefined);
    const b = memberIdOf(["http://127.0.0.1:28481"], "tok-1", undefined);
    const c = memberIdOf(["http://localhost:28483", "http://127.0.0.1:28482"], "tok-1", undefined);
    expect([a, b, c].map(formatId)).toEqual(["6c00d1bb5ab73203", "2a20a676033de251", "e04e3510e29acb45"]);
    expect(formatId(clusterIdOf([a, b, c]))).toBe("47cf870b6d5620fd");
    expect(clusterIdOf([c, b, a])).toBe(clusterIdOf([a, b, c]));
  });

  test("a member that was added later, with its time instead of the token", () => {
    expect(formatId(memberIdOf(["http://127.0.0.1:28390"], "", 1_795_316_121))).toBe("a3a5c32272e2e246");
  });
});
