/**
 * Sessions, locks, elections, work queues, services and reboots, built on the client alone. Locks, elections and services work together with Go's
 * clientv3/concurrency and clientv3/naming.
 */
export { Election, type Leader, type Leadership } from "./election.js";
export { type HeldLock, Mutex } from "./mutex.js";
export type { WaitOptions } from "./queue-key.js";
export {
  type RebootAnswer,
  RebootLock,
  type RebootLockOptions,
  type RebootOptions,
  type RebootReturn,
} from "./reboots/reboot-lock.js";
export { RecipeError } from "./recipe-error.js";
export type { RegisterOptions, Registration } from "./registration.js";
export type { FoundEntry, ServiceAddress, ServiceDetails } from "./service-entries.js";
export type { FormatOptions, ServiceFormatName } from "./service-formats.js";
export type {
  InstanceHealth,
  ListedService,
  Service,
  ServiceInstance,
  UnavailableInstance,
} from "./service-list.js";
export { Services, type ServicesOptions } from "./services.js";
export { openSession, type Session, type SessionOptions } from "./session.js";
export type { Task, TaskOptions } from "./task.js";
export { type Holding, type LeaderOptions, whileLeader, whileLocked } from "./while-held.js";
export { WorkQueue, type WorkQueueOptions } from "./work-queue/work-queue.js";
export type { JobContext, JobHandler } from "./work-queue/worker.js";
