/*
 * Fetches the files of members from their hosts, to decide the order of their starts. A reader is called repeatedly,
 * so it remembers its results, and the members that it could not reach.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { asLazy } from '../../config/inventory/target.ts'
import { emptyDirectoryOf } from '../../datadir/access/empty-start.ts'
import type { ElectionMember, StoredData } from '../../ensemble/election.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { nextStartOf } from '../../hosts/survey/next-start.ts'
import { completeCopy } from '../../input/member/bundles.ts'
import { type MemberLocation, openMembers } from '../../input/member/open.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { TaskContext } from '../../support/progress.ts'
import { storedDataOf } from './stored-data.ts'

export interface MemberReading extends Pick<ElectionMember, 'id' | 'data' | 'isUnreadable'> {
  readonly hasProcess: boolean
}

/** Reads members through their `exec`. A member that cannot be read has the reason in place of its data. */
export type DataReader = (ids: readonly number[]) => Promise<readonly MemberReading[]>

/** The readers in this file return the reason in place of a result that they cannot provide. */
const isFailureReason = (outcome: object | string): outcome is string => typeof outcome === 'string'

/** The reader lists the files at each call, but transfers and replays only those of a member that have changed. */
export function dataReader(live: FoundTarget, { signal, progress }: TaskContext): DataReader {
  const dataByListing = new Map<string, StoredData>()
  // A dead host would cost the whole timeout at each call.
  const failures = new Map<number, string>()
  const openMember = async (id: number): Promise<MemberLocation> => {
    const options = { juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, mayEvict: false, mayBeMissing: true, signal, progress }
    const [location] = await openMembers({ target: asLazy(live), ids: [id] }, { ...options, isChange: true })
    return location!
  }
  const readData = async (id: number, location: MemberLocation): Promise<StoredData> => {
    const files = location.remote.listing.files.map(({ path, bytes, modifiedMs }) => [path, bytes, modifiedMs])
    const key = JSON.stringify([id, files])
    if (!dataByListing.has(key)) {
      await completeCopy(location, signal)
      dataByListing.set(key, await storedDataOf(location, { signal, progress }))
    }
    return dataByListing.get(key)!
  }
  const reasonOf = (error: unknown): string => {
    signal.throwIfAborted()
    if (error instanceof ZkopsError) return error.message
    throw error
  }
  return async (ids) => {
    const locations = await Promise.all(ids.map((id) => failures.get(id) ?? openMember(id).catch(reasonOf)))
    const readings: MemberReading[] = []
    // One tree is in memory at a time.
    for (const [i, location] of locations.entries()) {
      const id = ids[i]!
      if (isFailureReason(location)) {
        failures.set(id, location)
        readings.push({ id, hasProcess: false, data: location, isUnreadable: true })
        continue
      }
      const problem = whyNotComparable(id, location)
      const data = problem ?? (await readData(id, location).catch(reasonOf))
      const isUnreadable = problem === undefined ? isFailureReason(data) : hidesData(location)
      readings.push({ id, hasProcess: location.remote.survey.process !== undefined, data, isUnreadable })
      await location.remote.remove()
    }
    return readings
  }
}

/** Whether the member may have data outside the directories that were listed. */
function hidesData({ layout, remote: { survey } }: MemberLocation): boolean {
  return layout.unknowns.length > 0 || emptyDirectoryOf([survey.dataDir, survey.dataLogDir])?.unmounted !== undefined
}

/**
 * Why the member's files must not decide the start order: a directory may be an empty mount point, or the member may
 * have run standalone.
 */
function whyNotComparable(id: number, { layout, remote }: MemberLocation): string | undefined {
  const [unknown] = layout.unknowns
  if (unknown !== undefined) return unknown.why
  if (!existsSync(join(layout.dataDir.value, 'myid'))) return 'its dataDir has no myid, and may not be mounted'
  const lacksLogs = !existsSync(layout.logs) && existsSync(layout.snapshots)
  if (lacksLogs) return 'its dataLogDir has no version-2, and may not be mounted'
  const nextStart = nextStartOf(id, remote.survey)
  // A server list that is unknown (undefined) is no objection, whereas one that is absent (null) means standalone.
  if (isFailureReason(nextStart) || nextStart.list === undefined) return undefined
  const isAlone = (nextStart.list?.servers.size ?? 0) <= 1
  return isAlone ? 'its zoo.cfg lists no other member, so it may have another history' : undefined
}
