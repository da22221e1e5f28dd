/* Turns the records of a client library into events, each with the address that the client dialed. */

import { getOrInsert } from '../support/group.ts'
import { addressText } from './address.ts'
import { type EventStore, newEvent, Run, type Series, type Stream } from './events.ts'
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
  private dialed: string | undefined

  constructor(stream: Stream, store: EventStore) {
    this.run = new Run(stream, { isClient: true })
    this.store = store
  }

  /** Returns false for a record that is neither a known fault nor a new connection. */
  accept(match: Match, fault: ClientFault | undefined): boolean {
    const { run, store } = this
    const { header, time } = match
    const address = dialedIn(header.text) ?? (fault && dialedIn(recordLines(match).join('\n')))
    if (address !== undefined && address !== this.dialed) this.dialed = detachedCopy(address)
    if (fault === undefined && !CONNECTED.test(match.rule.literal)) return false

    const series = this.seriesOf(fault)
    // The value shows whether the application treated the fault as an error.
    const value = Number(FATAL.test(header.text))
    if (store.merge(series, time, value)) return true

    const length = fault?.code === 'client.wrong-protocol' ? PACKET_LENGTH.exec(recordLines(match).join('\n')) : null
    const event = newEvent(run, fault === undefined ? 'client-connected' : 'client-error', match, {
      code: fault?.code,
      clientFault: fault,
      subject: this.dialed && addressText(this.dialed),
      decoded: length === null ? undefined : foreignBytes(length[1]!, 4).description,
      value,
    })
    store.add(series, event)
    return true
  }

  private seriesOf(fault: ClientFault | undefined): Series {
    const byAddress = getOrInsert(this.series, fault, () => new Map())
    const key = byAddress.size < MAX_ADDRESSES || byAddress.has(this.dialed) ? this.dialed : undefined
    return getOrInsert(byAddress, key, () => this.store.newSeries())
  }
}
