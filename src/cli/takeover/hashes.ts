/** Compares the data of members before one of them leaves. */
import { GrpcCode, type HashKVResponse, isClientError } from "../../client/index.js";
import { cliError } from "../failure.js";
import type { Session } from "../session.js";
import type { SurveyedMember } from "./survey.js";

/** Some gigabytes take an etcd member minutes. So --command-timeout, which is for short calls, does not count. */
const hashMsMax = 600_000;

/**
 * Compares the members' hashes. Returns undefined if they have the same keys and history, or else the reason why that is not known yet: a member
 * lags, or has not compacted as much as the others. Errors: CliFailure if the data differs.
 */
export async function differingHash(
  members: readonly SurveyedMember[],
  session: Session,
): Promise<string | undefined> {
  const { header } = await session
    .client(members[0]!.clientURLs)
    .kv.get("a", { countOnly: true, ...session.startClock()() });
  const { revision } = header!;
  const ask = async (at: bigint): Promise<readonly HashKVResponse[]> => {
    const answers: HashKVResponse[] = [];
    for (const { clientURLs } of members)
      answers.push(await session.client(clientURLs).maintenance.hashKv(at, { timeoutMs: hashMsMax }));
    return answers;
  };
  let hashes = await ask(revision).catch((error: unknown) => {
    if (isClientError(error, GrpcCode.OutOfRange)) return undefined;
    throw error;
  });
  if (hashes === undefined || !sameCompaction(hashes)) {
    // Of a revision that was just compacted, members give the hash that they made then. A new member has none. Without a revision,
    // all hash what they have now, which can be compared while nobody writes.
    hashes = await ask(0n);
    if (!sameCompaction(hashes) || hashes.some((one) => one.header!.revision !== revision))
      return `the members have not all applied and compacted the same: ${progressOf(members, hashes)}`;
  }
  if (hashes.every(({ hash }) => hash === hashes[0]!.hash)) return undefined;
  const names = members.map(({ name }) => name).join(", ");
  throw cliError(
    `the data of ${names} differs at revision ${revision}. Remove no member; look at "endpoint hashkv --cluster"`,
  );
}

function sameCompaction(hashes: readonly HashKVResponse[]): boolean {
  return hashes.every(({ compactRevision }) => compactRevision === hashes[0]!.compactRevision);
}

function progressOf(members: readonly SurveyedMember[], hashes: readonly HashKVResponse[]): string {
  const texts = members.map(({ name }, at) => {
    const { header, compactRevision } = hashes[at]!;
    return `${name} has revision ${header!.revision}, compacted up to ${compactRevision}`;
  });
  return texts.join("; ");
}
