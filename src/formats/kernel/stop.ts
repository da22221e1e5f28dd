/** The reason why framing stopped. The values must match assembly/index.ts and assembly/body.ts. */
export const STOP = {
  /** The input ends before the record does. */
  needMore: 0,
  tableFull: 1,
  /** Length 0: the normal end in padding. The server ends the file here, silently. */
  zeroLength: 2,
  /** The length is negative or above the limit. Startup fails ("Unreasonable length"; -1: NullPointerException). */
  badLength: 3,
  /** The byte after the payload is not 'B': the server ends the file here ("Last transaction was partial."). */
  badEndMark: 4,
  /** Startup fails ("CRC check failed"). */
  badChecksum: 5,
  /** The body ends before its fields do: the server ends the file here, silently. */
  shortBody: 6,
  /** A string or buffer in the body has an unreasonable length. Startup fails. */
  badInnerLength: 7,
  /** Startup fails ("Unsupported Txn with type="). */
  unknownType: 8,
} as const

export type StopKind = (typeof STOP)[keyof typeof STOP]
