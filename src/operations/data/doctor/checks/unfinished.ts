/* Detects an interrupted repair, which leaves a mix of old and new files. */
import { basename } from 'node:path'
import { unreadableBundles } from '../../../../change/files/read-bundles.ts'
import { type Bundle, undoCommand } from '../../../../change/files/undo-bundle.ts'
import { currentBundles } from '../../../../change/files/undo-state.ts'
import type { ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import { LOG_HEADER_BYTES } from '../../../../formats/txnlog/header.ts'
import type { Refusal } from '../../../../support/change.ts'
import { type Finding, makeFinding } from '../../../../support/finding.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { type DoctorArguments, NOTHING, type Proposal, repairCommand } from '../remedies/remedy.ts'

/** Lists the changes that are neither complete nor undone, oldest first, if nothing else has changed the files. */
export const unfinishedBundles = (root: string): Promise<readonly Bundle[]> => currentBundles(root, ['half', 'old'])

/** Whether a finished repair has quarantined a log with records, and nothing has changed the directory since. */
export async function hasQuarantinedLogs(root: string): Promise<boolean> {
  const entries = (await currentBundles(root, ['new'])).flatMap((bundle) => bundle.entries)
  return entries.some(({ target, old }) => basename(target).startsWith('log.') && (old?.bytes ?? 0) > LOG_HEADER_BYTES)
}

/** Refuses a new change to a data directory until an interrupted one is resumed or undone. */
export async function unfinishedRefusal(root: string): Promise<Refusal | undefined> {
  const [bundle] = await unfinishedBundles(root)
  if (bundle === undefined) return undefined
  const why = `an earlier ${bundle.kind} was interrupted: run "zkops data repair ${quoted(root)}" to resume it, or "${undoCommand(bundle)}" to undo it`
  return { code: 'refused.unfinished', why, counterexample: { bundle: bundle.id } }
}

/** The code with which `data repair --remedy` resumes an interrupted change. */
export const UNFINISHED = 'data.repair-unfinished'

export async function unfinishedRepairs(
  { dataDir }: ServerPaths,
  given: DoctorArguments,
): Promise<{ findings: readonly Finding[]; proposals: readonly Proposal[] }> {
  const bundles = await unfinishedBundles(dataDir)
  const findings = bundles.map((bundle): Finding => {
    const message = `an earlier ${bundle.kind} was interrupted: only some of its ${bundle.entries.length} files may have been changed`
    const remedy = `Run "zkops data repair ${quoted(given.dir)}" to resume the change, or "${undoCommand(bundle)}" to undo it.`
    return makeFinding(UNFINISHED, 'error', message, { file: bundle.directory, remedy })
  })
  for (const { why, directory, hint } of await unreadableBundles(dataDir).catch(() => [])) {
    findings.push({ code: 'data.undo-unreadable', severity: 'warning', message: why, file: directory, remedy: hint })
  }
  if (bundles.length === 0) return { findings, proposals: [] }
  const command = repairCommand(given, UNFINISHED)
  const why = 'resumes the interrupted change; to undo it instead, run zkops data undo'
  return { findings, proposals: [{ code: UNFINISHED, command, loses: NOTHING, why, kind: 'change', operation: null }] }
}
