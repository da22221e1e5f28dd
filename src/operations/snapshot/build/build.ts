/*
 * snapshot build:
 *
 * 1. The point in time is resolved, and its tree is restored while every digest is compared (draft.ts).
 * 2. The plan is refused if the tree may be incomplete or wrong (risks.ts), unless the loss is accepted.
 * 3. The tree is written as a snapshot of exactly one zxid, with the other files of a data directory. The output is
 *    verified before it gets its final name.
 *
 * The input files are never modified.
 */

import { join } from 'node:path'
import { editMarker } from '../../../backup/restore-marker.ts'
import { directoryChange, removalOf } from '../../../datadir/directory-change.ts'
import { type FoundPointInTime, findPointInTime } from '../../../datadir/read/find-point-in-time.ts'
import type { ReachInput } from '../../../datadir/read/tree-reach.ts'
import type { DataInput } from '../../../datadir/resolve/input.ts'
import { plannedRestore, writeRestored } from '../../../datadir/write/restored.ts'
import { requirementNotes } from '../../../datadir/write/server-needs.ts'
import { openInput, type TreeLocation } from '../../../input/open.ts'
import { type Change, emptyPlan, makePlan, refusedChange, reversibleStep, withNotes } from '../../../support/change.ts'
import { type DraftOptions, draftTree } from './draft.ts'
import { checkEdits } from './edits.ts'
import { type EpochChoice, restoredMember } from './restore-epoch.ts'
import { launcherTexts } from './server-settings.ts'

export interface BuildOptions extends Omit<DraftOptions, keyof ReachInput | 'until'>, EpochChoice, TreeLocation {}

const SESSION_NOTES: Readonly<Record<BuildOptions['sessions'], string>> = {
  keep: 'sessions open at that point stay valid with their ephemeral znodes; --sessions drop expires them, so that clients notice the restore',
  drop: 'all sessions and ephemeral znodes are removed: clients that reconnect get "session expired"',
}

/** Throws `input.*` if files are missing or unreadable, and `usage` for incompatible options. */
export async function planBuild(baseOptions: BuildOptions): Promise<Change> {
  checkEdits(baseOptions)
  const input = await openInput({ ...baseOptions, mayLackLogs: true }, 'tree')
  const options = { ...baseOptions, ...input }
  const { location: inputPath, logs, at = {}, output, sessions } = options
  const restorePoint = { ...(await findPointInTime(at, { ...options, logPaths: logs })), ...input.point }
  if (restorePoint.until === undefined) return refuseNotDeleted(input, restorePoint)

  const draft = await draftTree({ ...options, until: restorePoint.until })
  const { source, proof, reach } = draft
  const { zxid } = draft.content
  const loses = { ...draft.omitted, ...restorePoint.loses, ...reach.loses }
  const member = await restoredMember(inputPath, zxid, loses.lastZxid ?? zxid, options)
  const files = [...member.texts, ...launcherTexts(draft.required)]
  const markers = draft.edits.length === 0 ? [] : [editMarker(zxid, draft.edits)]
  const plan = makePlan({
    kind: 'snapshot build',
    base: {
      snapshot: source.snapshot,
      logs: source.logs,
      moment: restorePoint.text,
      zxid,
      timeMs: source.timeMs,
      sessions,
      proof,
    },
    steps: [
      reversibleStep('write', join(output, 'version-2', draft.name), draft.detail),
      ...files.map(({ name, text }) => reversibleStep('write', join(output, name), lastLine(text))),
      ...markers.map(({ name }) =>
        reversibleStep('write', join(output, name), 'copy it next to version-2: it tells backups of the edit'),
      ),
    ],
    loses,
    undo: `The input files are not changed; ${removalOf(output)}.`,
  })

  const findings = [...(input.findings ?? []), ...reach.findings, ...restorePoint.findings, ...draft.findings]
  const unreachedRefusal = options.acceptLoss ? undefined : reach.refusal
  const refused = draft.refused ?? unreachedRefusal ?? member.refused
  if (refused !== null) return refusedChange(plan, refused, findings)

  const pointNote = `restore point: ${restorePoint.text}; last transaction included: ${source.last}`
  const directories = [{ subdirectory: '', files: [...files, ...markers] }]
  return directoryChange(
    withNotes(plan, [
      pointNote,
      'start the server with an empty dataLogDir: it would replay its old logs',
      ...requirementNotes(draft.required),
      ...draft.edits,
      ...member.notes,
      SESSION_NOTES[sessions],
    ]),
    findings,
    plannedRestore(draft.content, directories, options),
    async () => [draft.check, ...(await writeRestored(draft, directories, options))],
  )
}

const lastLine = (text: string): string => text.trim().split('\n').at(-1)!

function refuseNotDeleted({ location: inputPath, logs }: DataInput, { text, findings }: FoundPointInTime): Change {
  const plan = emptyPlan('snapshot build', { snapshot: null, logs, moment: text }, 'Nothing was changed.')
  const why = `the logs in ${logs[0] ?? inputPath} contain no point in time ${text}`
  return refusedChange(plan, { code: 'refused.not-deleted', why, counterexample: null }, findings)
}
