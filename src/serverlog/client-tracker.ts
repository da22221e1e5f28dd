/* Turns the records of a client library into events, each with the address that the client dialed. */

import { addressText } from './address.ts'
import type { EventStore, Series } from './event-store.ts'
import { newEvent, Run, type Stream } from './events.ts'
import { detachedCopy, type Match, recordLines } from './evidence.ts'
import { foreignBytes } from './foreign-bytes.ts'
import { type ClientFault, dialedIn, PACKET_LENGTH } from './rules/client.ts'

const MAX_ADDRESSES = 16
const CONNECTED = /establishment complete|state: CONNECTED/
const FATAL = /FATAL|ERROR|Exception in thread/

export class ClientTracker {
  readonly run: Run
  private readonly store: EventStore
  private readonly series = new Map<ClientFault | undefined, Map<string | undefined, Series>>()
  /** The last address dialed, because many errors do not include it. */
  private dialedAddress: string | undefined

  constructor(stream: Stream, store: EventStore) {
    this.run = new Run(stream, { isClient: true })
    this.store = store
  }

  /** Returns false for a record that is neither a known fault nor a new connection. */
  accept(match: Match, fault: ClientFault | undefined): boolean {
    const { run, store } = this
    const { header, time } = match
    this.updateDialedAddress(match, fault)
    if (fault === undefined && !CONNECTED.test(match.rule.literal)) return false

    const series = this.seriesOf(fault)
    // The value shows whether the application treated the fault as an error.
    const value = Number(FATAL.test(header.text))
    if (store.merge(series, time, value)) return true

    const event = newEvent(run, fault === undefined ? 'client-connected' : 'client-error', match, {
      code: fault?.code,
      clientFault: fault,
      subject: this.dialedAddress === undefined ? undefined : addressText(this.dialedAddress),
      decoded: fault?.code === 'client.wrong-protocol' ? describePacketLength(match) : undefined,
      value,
    })
    store.add(series, event)
    return true
  }

  private updateDialedAddress(match: Match, fault: ClientFault | undefined): void {
    let address = dialedIn(match.header.text)
    if (address === undefined && fault !== undefined) address = dialedIn(recordLines(match).join('\n'))
    if (address !== undefined && address !== this.dialedAddress) this.dialedAddress = detachedCopy(address)
  }

  /** The addresses beyond the limit share one series. */
  private seriesOf(fault: ClientFault | undefined): Series {
    const byAddress = this.series.getOrInsertComputed(fault, () => new Map())
    const hasOwnSeries = byAddress.size < MAX_ADDRESSES || byAddress.has(this.dialedAddress)
    return byAddress.getOrInsertComputed(hasOwnSeries ? this.dialedAddress : undefined, () => this.store.newSeries())
  }
}

/** Describes the four bytes that the client misread as the length of a reply. */
function describePacketLength(match: Match): string | undefined {
  const length = PACKET_LENGTH.exec(recordLines(match).join('\n'))?.[1]
  return length === undefined ? undefined : foreignBytes(length, 4).description
}
