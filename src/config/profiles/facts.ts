/* Facts about the machine and the load. An unknown fact is null, and the profile's value is used instead. */
export const LOG_DEVICES = ['ssd', 'nvme', 'hdd', 'shared', 'network'] as const

export type LogDevice = (typeof LOG_DEVICES)[number]

export interface SizingFacts {
  readonly ramBytes: number | null
  readonly cores: number | null
  /** The type of the dataLogDir device. `shared` means that it also has other uses. */
  readonly logDevice: LogDevice | null
  /** The capacity of the dataLogDir device. */
  readonly logDeviceBytes: number | null
  /** Paths and data of all znodes: `zk_approximate_data_size`. */
  readonly dataBytes: number | null
  /** If unknown, it is estimated at 260 B of path and data per znode. */
  readonly znodes: number | null
  readonly ephemerals: number | null
  readonly sessions: number | null
  readonly watches: number | null
  readonly writesPerSecond: number | null
  /** The longest round-trip time between two voters. */
  readonly roundTripMs: number | null
  /** The size of a transaction in the log. */
  readonly txnBytes: number | null
  /** The source of the facts that were not passed as flags, or null if there is none. */
  readonly from: string | null
}

export const NO_FACTS: SizingFacts = {
  ramBytes: null,
  cores: null,
  logDevice: null,
  logDeviceBytes: null,
  dataBytes: null,
  znodes: null,
  ephemerals: null,
  sessions: null,
  watches: null,
  writesPerSecond: null,
  roundTripMs: null,
  txnBytes: null,
  from: null,
}
