/**
 * Sessions, locks, elections and services, built on the client alone. They work together with Go's
 * clientv3/concurrency and clientv3/naming.
 */
export { Election, type Leader, type Leadership } from "./election.js";
export { type HeldLock, Mutex } from "./mutex.js";
export type { WaitOptions } from "./queue-key.js";
export { RecipeError } from "./recipe-error.js";
export type { RegisterOptions, Registration } from "./registration.js";
export type { FoundEntry, ServiceAddress, ServiceDetails } from "./service-entries.js";
export type { FormatOptions, ServiceFormatName } from "./service-formats.js";
export { type Service, type ServiceInstance, Services, type ServicesOptions } from "./services.js";
export { openSession, type Session, type SessionOptions } from "./session.js";
