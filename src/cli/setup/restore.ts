/** Plans a restore, which `setup apply` carries out. It keeps the CAs, and calls no cluster: that may be gone. */
import type { CommandContext } from "../command.js";
import { targetOf } from "../commands/backups/restore-flags.js";
import { badArguments } from "../failure.js";
import { findHost, nextName, withHosts } from "./change-hosts.js";
import type { Draft } from "./draft.js";
import { checkPlan, folderOf, type Host, type Plan, parseHost } from "./plan.js";
import { backupKeyFile, newTag } from "./secrets.js";
import { setSetting, settingIn } from "./settings.js";

/** Errors: CliFailure. */
export function planRestore({ flags, positional }: CommandContext, draft: Draft, plan: Plan): Plan {
  const from = flags.isGiven("from") ? flags.text("from") : backupsOf(draft, plan);
  if (from === undefined)
    throw badArguments("this cluster saves no backups; name a snapshot file on the first host with --from");
  if (!/^(?:\/|s3:\/\/)\P{Cc}*$/u.test(from))
    throw badArguments("--from takes s3://bucket/prefix, or an absolute path on the first host");
  if (!flags.isGiven("from") && plan.backups !== undefined) draft.read(backupKeyFile);
  const until = targetOf(flags);
  const bump = flags.isGiven("bump-revision") ? flags.int("bump-revision") : undefined;
  if (bump !== undefined && bump < 1) throw badArguments("--bump-revision must be at least 1");
  const source = [
    from,
    ...(until.kind === "revision" ? [`--to-revision=${until.revision}`] : []),
    ...(until.kind === "time" ? [`--to-time=${new Date(until.timeMs).toISOString()}`] : []),
    ...(bump === undefined ? [] : [`--bump-revision=${bump}`, "--mark-compacted"]),
  ];
  const hosts: Host[] = [];
  for (const text of positional)
    hosts.push(
      findHost([...plan.hosts, ...plan.leaving], text) ??
        parseHost(text, nextName([...plan.hosts, ...plan.leaving, ...hosts])),
    );
  // A restore that is corrected before it has finished can still be cancelled as a whole.
  const earlier = plan.restore === undefined ? plan.generations : plan.generations.slice(0, -1);
  const next = {
    ...withHosts(draft, plan, hosts.length > 0 ? hosts : plan.hosts),
    isNew: false,
    isCancelling: undefined,
    generations: [...earlier, newTag()],
    restore: {
      source,
      ...(!flags.isGiven("from") && { isAssumed: true as const }),
      before: plan.restore?.before ?? plan.hosts,
    },
  };
  checkPlan(next);
  return next;
}

/**
 * Where the members from before the restore save backups. The operator may have changed that in their settings, and the plan's location
 * then has old ones. Errors: CliFailure.
 */
function backupsOf(draft: Draft, { hosts, backups, restore }: Plan): string | undefined {
  const locations = (restore?.before ?? hosts).map((host) => {
    const files = [`${folderOf(host)}/settings.env`, `${folderOf(host)}/bucket.env`, "members.env"];
    const settings = files.map((path) => (draft.has(path) ? draft.read(path).bytes : "")).join("\n");
    return (settingIn(settings, "ETCD_BACKUP_DIR") ?? backups) || undefined;
  });
  if (new Set(locations).size > 1)
    throw badArguments("the hosts' settings.env differ in ETCD_BACKUP_DIR; name the backups with --from");
  return locations[0];
}

/** Errors: CliFailure. */
export function cancelRestore(draft: Draft, plan: Plan): Plan {
  if (plan.restore === undefined) throw badArguments("no restore is under way");
  return {
    ...withHosts(draft, plan, plan.restore.before),
    generations: plan.generations.slice(0, -1),
    restore: undefined,
    isCancelling: true,
  };
}

/** Members do not serve if a restored cluster has saved backups while they were down. So they are told that it has stopped. */
export function ignoreRestoresUntil(draft: Draft, { hosts }: Plan, timeMs: number): void {
  for (const host of hosts)
    setSetting(
      draft,
      `${folderOf(host)}/settings.env`,
      "ETCD_BACKUP_IGNORE_RESTORES_UNTIL",
      new Date(timeMs).toISOString(),
    );
}
