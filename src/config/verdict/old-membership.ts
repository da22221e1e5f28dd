/* Parses and checks the membership as 3.4 does, and throws its errors. */

import { longMapOrder } from '../java/hash-order.ts'
import { configError, illegalArgument, javaPath } from '../java/values.ts'
import { checkGroupWeights, isGrouping, numberAfterDot, readGrouping } from './groups.ts'
import { MissingMyidError, readMyId } from './identity.ts'
import { requireQuorumLimits } from './membership.ts'
import { type LineContext, parseServerLine, type ServerSpec } from './server-line.ts'
import type { ServerView } from './verdict.ts'

/** The only electionAlg that needs no election port. */
const UDP_ELECTION = 0

/** 3.4 reads servers, groups and weights with the other keys, checks them last, and reads myid only in an ensemble. */
export class OldMembership {
  private readonly voters = new Map<bigint, ServerSpec>()
  private readonly observers = new Map<bigint, ServerSpec>()
  private readonly groupByServer = new Map<bigint, bigint>()
  private readonly weights = new Map<bigint, bigint>()

  readEntry(key: string, value: string, context: Pick<LineContext, 'release' | 'lookup'>): void {
    if (isGrouping(key)) {
      readGrouping(key, value, this.groupByServer, this.weights)
      return
    }
    const id = numberAfterDot(key)
    const server = parseServerLine(id, value, { ...context, multiAddress: false, canonicalize: false })
    const members = server.role === 'observer' ? this.observers : this.voters
    members.set(id, server)
  }

  check(values: ReadonlyMap<string, unknown>, myid: ServerView['myid']): void {
    if (this.voters.size < 2) {
      if (this.observers.size === 0) return
      const subject = this.voters.size === 0 ? 'participants' : 'quorum'
      throw illegalArgument(`Observers w/o ${subject} is an invalid configuration`)
    }

    requireQuorumLimits(values)
    if (values.get('electionAlg') !== UDP_ELECTION) this.checkElectionPorts()
    if (this.groupByServer.size > 0) this.checkGroups()

    const dataDir = values.get('dataDir') as string
    const myidFile = myid(dataDir)
    if (myidFile === 'missing' || myidFile === 'hidden') {
      throw new MissingMyidError(javaPath(`${dataDir}/myid`))
    }
    // The id is only validated.
    readMyId(myidFile, dataDir)
  }

  private checkElectionPorts(): void {
    for (const id of longMapOrder(this.voters.keys())) {
      if (this.voters.get(id)!.addresses[0]!.electionPort !== null) continue
      throw illegalArgument(`Missing election port for server: ${id}`)
    }
  }

  private checkGroups(): void {
    if (this.voters.size !== this.groupByServer.size) throw configError('Every server must be in exactly one group')
    for (const id of this.voters.keys()) {
      if (!this.weights.has(id)) this.weights.set(id, 1n)
    }
    checkGroupWeights(this.groupByServer, this.weights)
  }
}
