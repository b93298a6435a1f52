/** Who made a revision. A member logs only the calls that it served, so this asks the audit logs of all members. */
import type { KeySpan } from "../../base/collections/key-interval.js";
import { AuthError, GrpcCode, isClientError, isDenied } from "../../client/errors.js";
import type { AuditLine } from "../../extensions/audit/line.js";
import { askMember, historyAnswerMs, type ListedMember, membersOf } from "../members.js";
import type { Session } from "../session.js";

/** The most answers of a member for one question. Each has up to 1,000 lines. */
const pagesMax = 100;

/** A member's log, as far as it was read from its end. */
interface Log {
  readonly member: ListedMember;
  /** Where the search continues; undefined after its end. */
  next: string | undefined;
  /** The lowest revision that was read. */
  lowest: number;
  lines: readonly AuditLine[];
}

export class Authors {
  private constructor(
    private readonly session: Session,
    private readonly span: KeySpan | undefined,
    private readonly logs: readonly Log[],
    /** The members whose log could not be read. */
    readonly unread: string[],
  ) {}

  /** It finds nothing for a user other than root, at etcd, and at a member without an audit log. `span` makes the search shorter. */
  static async open(session: Session, span: KeySpan | undefined): Promise<Authors> {
    try {
      const { hasLog } = await session.client().records.searchAudit({ limit: 1n, all: true });
      const members = hasLog ? await membersOf(session) : [];
      const logs = members
        .filter(({ endpoints }) => endpoints.length > 0)
        .map((member) => ({ member, next: "", lowest: Infinity, lines: [] }));
      const isBehindProxy = members.some(({ identity }) => identity === undefined);
      return new Authors(session, span, logs, isBehindProxy ? ["the members that the proxy hides"] : []);
    } catch (error) {
      const hasNone =
        error instanceof AuthError || isDenied(error) || isClientError(error, GrpcCode.Unimplemented);
      return new Authors(session, span, [], hasNone ? [] : ["the members"]);
    }
  }

  get hasLogs(): boolean {
    return this.logs.length > 0;
  }

  /** The calls that made these revisions. They must be in descending order, also from one call to the next. */
  async of(revisions: readonly bigint[]): Promise<ReadonlyMap<bigint, AuditLine>> {
    const wanted = new Set(revisions.map(Number));
    const found = await Promise.all(
      this.logs.map((log) => this.search(log, wanted, Number(revisions.at(-1)))),
    );
    // After a restore, a revision can be in the logs twice. The later call is that of the present timeline.
    const lines = found.flat().sort((a, b) => (a.time < b.time ? -1 : 1));
    return new Map(lines.map((line) => [BigInt(line.revision!), line]));
  }

  private async search(log: Log, wanted: ReadonlySet<number>, oldest: number): Promise<readonly AuditLine[]> {
    const found: AuditLine[] = [];
    for (let pages = 0; ; pages++) {
      found.push(...log.lines.filter(({ revision }) => wanted.has(revision!)));
      if (log.next === undefined || log.lowest < oldest) return found;
      if (pages < pagesMax && (await this.readPage(log))) continue;
      log.next = undefined;
      this.unread.push(log.member.name);
      return found;
    }
  }

  /** False if the member does not answer. */
  private async readPage(log: Log): Promise<boolean> {
    const page = await askMember(
      this.session,
      log.member,
      ({ records }, options) => records.searchAudit({ ...this.span, from: log.next! }, options),
      historyAnswerMs,
    ).catch(() => undefined);
    if (page === undefined) return false;
    log.lines = page.lines
      .map((text) => JSON.parse(text) as AuditLine)
      .filter(({ revision }) => revision !== undefined);
    log.lowest = Math.min(log.lowest, ...log.lines.map(({ revision }) => revision!));
    log.next = page.next || undefined;
    return true;
  }
}
