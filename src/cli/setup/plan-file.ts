/** `setup.json`. It has only what differs from a cluster at rest, so that a file of 0.6.0 is a valid one. */
import {
  appOf,
  bucketOf,
  checkName,
  checkPlan,
  hostText,
  type Plan,
  parseHost,
  type Restore,
  type Rotation,
  rotationPhases,
} from "./plan.js";

export const planFile = "setup.json";

interface StoredPlan {
  readonly hosts: readonly string[];
  readonly bucket?: string | undefined;
  readonly backupDir?: string | undefined;
  readonly compose: boolean;
  readonly new?: true | undefined;
  readonly leaving?: readonly string[] | undefined;
  readonly users?: Readonly<Record<string, readonly string[]>> | undefined;
  readonly json?: readonly string[] | undefined;
  readonly generations?: readonly string[] | undefined;
  readonly restore?: (Omit<Restore, "before"> & { readonly before: readonly string[] }) | undefined;
  readonly cancelling?: true | undefined;
  readonly rotation?: Rotation | undefined;
}

export function planText(plan: Plan): string {
  const { hosts, backups, leaving, users, generations, restore, rotation } = plan;
  const bucket = bucketOf(plan);
  const stored: StoredPlan = {
    hosts: hosts.map(hostText),
    bucket,
    backupDir: bucket === undefined ? backups : undefined,
    compose: plan.isCompose,
    new: plan.isNew || undefined,
    leaving: leaving.length > 0 ? leaving.map(hostText) : undefined,
    users: users.size > 0 ? Object.fromEntries(users) : undefined,
    json: plan.jsonApps.length > 0 ? plan.jsonApps : undefined,
    generations: generations.length > 0 ? generations : undefined,
    restore: restore && { ...restore, before: restore.before.map(hostText) },
    cancelling: plan.isCancelling,
    rotation,
  };
  return `${JSON.stringify(stored, undefined, 2)}\n`;
}

/** Throws for anything that `planText` does not write. */
export function parsePlan(text: string): Plan {
  const stored = JSON.parse(text) as StoredPlan;
  const { leaving = [], users = {}, json = [], generations = [], restore, rotation } = stored;
  const hostsOf = (texts: readonly string[]) => texts.map((host) => parseHost(host, ""));
  for (const [app, names] of Object.entries(users)) {
    checkName("application", app);
    if (app === "root" || names.some((name) => appOf(name) !== app))
      throw new Error(`invalid user of ${app}`);
  }
  for (const app of json) checkName("application", app);
  if (!generations.every(isGeneration) || restore?.source.some((argument) => /\p{Cc}/u.test(argument)))
    throw new Error("invalid restore");
  if (
    rotation !== undefined &&
    !(Number.isSafeInteger(rotation.number) && rotationPhases.includes(rotation.phase))
  )
    throw new Error("invalid rotation");
  const plan = {
    hosts: hostsOf(stored.hosts),
    backups: stored.bucket ?? stored.backupDir,
    isCompose: stored.compose,
    isNew: stored.new === true,
    leaving: hostsOf(leaving),
    users: new Map(Object.entries(users)),
    jsonApps: [...json],
    generations,
    restore: restore && { ...restore, before: hostsOf(restore.before) },
    ...(stored.cancelling === true && { isCancelling: true as const }),
    rotation,
  };
  checkPlan(plan);
  return plan;
}

export function isGeneration(text: string): boolean {
  return /^[\da-f]{8}$/.test(text);
}
