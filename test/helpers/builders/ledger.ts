/* Synthetic ledger metadata, for states that the recordings of BookKeeper do not have. */
import protobuf from 'protobufjs'

export interface LedgerOptions {
  readonly state?: 'OPEN' | 'IN_RECOVERY' | 'CLOSED'
  /** The bookies of each segment. */
  readonly segments?: readonly (readonly string[])[]
  readonly writeQuorum?: number
  readonly password?: string
  readonly managedLedger?: string
}

const STATES = { OPEN: 1, IN_RECOVERY: 2, CLOSED: 3 } as const

/** Encodes fields by number: a number as a varint, anything else with its length. */
export function message(...fields: readonly (readonly [number, number | string | Uint8Array])[]): Buffer {
  const writer = protobuf.Writer.create()
  for (const [number, value] of fields) {
    if (typeof value === 'number') writer.uint32(number << 3).int64(value)
    else writer.uint32((number << 3) | 2).bytes(Buffer.from(value))
  }
  return Buffer.from(writer.finish())
}

/** Version 3 of the format, with ten entries in each segment. */
export function ledgerMetadata(options: LedgerOptions = {}): Buffer {
  const { state = 'CLOSED', segments = [['a:3181', 'b:3181']], password = '', managedLedger } = options
  const size = segments[0]!.length
  const segment = (bookies: readonly string[], i: number): readonly [number, Buffer] => [
    6,
    message(...bookies.map((bookie) => [1, bookie] as const), [2, 10 * i]),
  ]
  const body = message(
    [1, options.writeQuorum ?? size],
    [2, size],
    [3, 500],
    [4, state === 'CLOSED' ? 10 * segments.length - 1 : -1],
    [5, STATES[state]],
    ...segments.map(segment),
    [7, 3],
    [8, password],
    ...(managedLedger === undefined ? [] : [[11, message([1, 'pulsar/managed-ledger'], [2, managedLedger])] as const]),
  )
  return Buffer.concat([Buffer.from('BookieMetadataFormatVersion\t3\n'), protobuf.Writer.create().bytes(body).finish()])
}
