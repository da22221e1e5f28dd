/* --check-files: compares the configured heap with the tree in dataDir. */

import { type Member, numberOf } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { openTree } from '../../datadir/read/open-tree.ts'
import { heapFindings, treeSizeOf } from '../../datadir/startup/heap.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { openInput } from '../../input/open.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { noProgress } from '../../support/progress.ts'

export async function checkHeap(member: Member, release: Release, signal: AbortSignal): Promise<readonly Finding[]> {
  const dataDir = member.settings.get('dataDir')?.value
  const heapBytes = member.jvm?.heapBytes
  if (dataDir === undefined || heapBytes == null) return []
  const logDir = member.settings.get('dataLogDir')?.value ?? dataDir
  const juteMaxbuffer = numberOf(member, 'jute.maxbuffer', release) ?? DEFAULT_JUTE_MAXBUFFER
  const location = { file: member.file, key: '-Xmx' }
  try {
    const { tree } = await openTree(
      await openInput({ location: dataDir, logDir, juteMaxbuffer, signal, progress: noProgress }, 'tree'),
    )
    return heapFindings(treeSizeOf(tree), heapBytes).map((finding) => {
      const level = finding.severity === 'error' ? 'ERROR' : 'HIGH'
      return { ...finding, ...location, code: 'config.heap-too-small', level }
    })
  } catch (error) {
    if (!(error instanceof ZkopsError)) throw error
    const message = `heap size not checked against the data: ${error.message}`
    const remedy = 'Check the data directory with "zkops data doctor".'
    return [{ ...location, code: 'config.not-checked', severity: 'info', level: 'INFO', message, remedy }]
  }
}
