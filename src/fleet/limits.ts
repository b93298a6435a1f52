/** Bounds of the reboot groups and of the records of instances, each with its reason. */
const kib = 1024;

export const rebootLimits = {
  /** Body of a FleetLock request. It has two short names. */
  fleetLockBodyBytesMax: 16 * kib,
  /** Length of a machine's id and of a group's name. Zincati's ids have 32 characters. */
  nameCharactersMax: 256,
  /** Machines that a reboot group remembers as waiting. Each request reads them, 2 µs each. Others may ask too. */
  waitersMax: 250,
  /** Machines that no longer wait and are forgotten with one request. A transaction has room for 128 writes. */
  forgottenMax: 32,
  /** Events in the history of a reboot group, about 100 bytes each. They are written with each reboot. */
  eventsMax: 100,
  /** Holders that the refusal of a reboot names. */
  namesShown: 5,
  /** Attempts to change a reboot group that others change at the same time. Each conflict means that another one succeeded. */
  attemptsMax: 50,
  /** Time in ms between two looks of a member at the groups. A look reads a few keys of each group, if the store has changed. */
  lookMs: 2_000,
  /** Time in ms that a drain waits for registrars. The entry of one that has died ends earlier, after its default TTL of 10 s. */
  registrarMsMax: 15_000,
  /** Time in ms between two looks at the instances of a machine that drains. */
  drainLookMs: 200,
  /** Time in ms after which the instances of a machine return, if it was told to reboot and has not. A Zincati that postpones asks each minute. */
  returnMs: 120_000,
  /** Characters of the reason why an instance is unhealthy, and of the note of an event. */
  reasonCharactersMax: 300,
  /** Instances on one machine. A reboot remembers their services in one key. */
  instancesOnMachineMax: 1_000,
  /** Records of instances in a read that skips most of them. */
  pageKeysMin: 8,
  /** Records of instances in a read that needs them all, about 200 bytes each. */
  pageKeysMax: 512,
} as const;
