/*
 * Verifies that a running member has saved its tree. A start is simulated on the member's files, and the result is
 * compared with what the server reports.
 */

import { basename } from 'node:path'
import type { RunningMember } from '../../../ensemble/stop/observe.ts'
import { judgeStop } from '../../../ensemble/stop/verdict.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Check } from '../../../support/change.ts'
import { isCode, ZkopsError } from '../../../support/errors.ts'
import { loadedBy } from '../doctor/running.ts'
import { type SaveContext, simulateStart } from './members.ts'

/** Undefined while the files still lack something. */
export async function verifySavedTree(
  member: RunningMember,
  context: SaveContext,
): Promise<readonly Check[] | undefined> {
  const { id, answer } = member
  const check = `the files of server ${id} have its tree`
  const examination = await simulateStart(member, context).catch((error) => {
    if (isCode(error, 'input.unreadable')) return error
    throw error
  })
  // More writes would not make the files readable, so this ends the attempts with a failed check.
  if (examination instanceof ZkopsError) {
    return [{ check, ok: false, detail: `a snapshot was written, but cannot be verified: ${examination.message}` }]
  }
  if (examination === undefined) return undefined
  const loaded = loadedBy(examination)
  const { picked, lastZxid, tree } = examination.context.start
  if (!picked?.snapshot || picked.unloaded.length > 0 || judgeStop({ ...member, loaded }).answer === 'no') {
    return undefined
  }

  const { outcome, message } = examination.result.prediction
  const digestDiffers = examination.result.findings.some(({ code }) => code === 'data.digest-mismatch')
  const startCheck = { check: `server ${id} would start`, ok: outcome === 'serves', detail: message }
  if (lastZxid === null) return [startCheck]

  // The server counts the root twice. Under writes, its count may be from another zxid.
  const nodes = tree.counts().nodes + 1
  const servedNodes = answer?.metrics.get('znode_count')
  const countDiffers = lastZxid === answer?.zxid && servedNodes !== undefined && nodes !== servedNodes
  const detail = `a start loads ${basename(picked.snapshot.file)} and reaches ${hex64(lastZxid)} with ${nodes} znodes`
  const reportsZxid = answer?.zxid != null
  const ok = reportsZxid && !digestDiffers && !countDiffers
  return [{ check, ok, detail: ok ? detail : `${detail}, which the running server does not confirm` }, startCheck]
}
