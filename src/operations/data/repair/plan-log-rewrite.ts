/* Remedies that rewrite logs, using their own valid records or those of another member. */
import { existsSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { logFile } from '../../../datadir/data-files.ts'
import { makeLogName } from '../../../datadir/names.ts'
import { fillDirectory } from '../../../datadir/new-directory.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import type { ByteFix } from '../../../formats/txnlog/wrong-byte.ts'
import { hex64, maxOf } from '../../../support/bigint.ts'
import { LOSES_NOTHING, type Loss, type Plan, refusal, reversibleStep } from '../../../support/change.ts'
import { type FileDraft, type Piece, writeDrafts, writePieces } from '../../log/repair/drafts.ts'
import { planPatch } from '../../log/repair/patch.ts'
import { draftsOf, HEADER, stepsOf } from '../../log/repair/salvage-drafts.ts'
import { salvageFindings } from '../../log/repair/salvage-findings.ts'
import { salvageAll } from '../../log/repair/salvaged.ts'
import type { Examination } from '../doctor/examine.ts'
import type { RepairOperation } from '../doctor/remedies/remedy.ts'
import { namedZxids } from './named-zxids.ts'
import { lossOf, quarantineStep, type RepairPlan, refusedPlan, replacementChanges, writingPlan } from './plan.ts'

/** Refuses new logs that would overwrite a log which they do not replace. */
export function nameConflict(
  names: readonly string[],
  logs: readonly string[],
  logDirectory: string,
): RepairPlan | undefined {
  const replacedNames = new Set(logs.map((file) => basename(file)))
  const name = names.find((newName) => !replacedNames.has(newName) && existsSync(join(logDirectory, newName)))
  if (name === undefined) return undefined
  const why = `${name} already exists: two logs begin with the same zxid`
  return refusedPlan(refusal('same-name', why, { name }), LOSES_NOTHING)
}

/** Repairs only the framing around verified records. */
export async function planFraming(
  logs: readonly string[],
  { serverPaths }: Examination,
  work: ReadOptions,
): Promise<RepairPlan> {
  const salvagedLogs = await salvageAll(logs.map(logFile), work)
  const drafts = draftsOf(salvagedLogs)
  const names = drafts.map(({ name }) => name)
  const conflict = nameConflict(names, logs, serverPaths.logs)
  if (conflict !== undefined) return conflict
  return writingPlan({
    steps: stepsOf(drafts, [], serverPaths.logs),
    findings: salvagedLogs.flatMap(salvageFindings).filter(({ code }) => code === 'log.mended'),
    reaches: drafts.at(-1)?.lastZxid ?? null,
    stageChanges: async (stagingDir) => {
      const output = join(stagingDir, 'logs')
      await writeDrafts(drafts, [], { ...work, output })
      return replacementChanges(logs, names, output, serverPaths.logs)
    },
  })
}

/** Replaces the logs with copies that have the corrected bytes. */
export function planByteFixes(
  fixes: ReadonlyMap<string, readonly ByteFix[]>,
  { serverPaths }: Examination,
  { signal }: ReadOptions,
): RepairPlan {
  const drafts = [...fixes].map(([file, fileFixes]) => ({
    name: basename(file),
    pieces: piecesWithFixes(file, fileFixes),
  }))
  return writingPlan({
    steps: [...fixes].flatMap(([target, fileFixes]) =>
      fileFixes.map(({ offset, value }) => {
        const detail = `byte ${offset} becomes 0x${value.toString(16).padStart(2, '0')}`
        return reversibleStep('write', target, detail)
      }),
    ),
    stageChanges: stageCopies(drafts, [...fixes.keys()], serverPaths.logs, signal),
  })
}

/** Removes the beginning of a log that the snapshot covers. Every later byte is kept, even if it is damaged. */
export function planTrim(
  { file, offset, firstZxid }: RepairOperation & { readonly kind: 'trim' },
  { serverPaths }: Examination,
  { signal }: ReadOptions,
): RepairPlan {
  const name = makeLogName(firstZxid)
  const conflict = nameConflict([name], [file], serverPaths.logs)
  if (conflict !== undefined) return conflict
  const pieces: readonly Piece[] = [HEADER, { kind: 'range', file, from: offset, to: statSync(file).size }]
  const detail = `${basename(file)} from ${hex64(firstZxid)} on (byte ${offset})`
  const steps = [reversibleStep('write', join(serverPaths.logs, name), detail)]
  if (name !== basename(file)) {
    steps.push(quarantineStep(file, `the snapshot contains everything before ${hex64(firstZxid)}`))
  }
  return writingPlan({
    steps,
    mayLeaveDamage: true,
    stageChanges: stageCopies([{ name, pieces }], [file], serverPaths.logs, signal),
  })
}

/** Returns a function that writes the drafts to a staging directory, as replacements for `logs` in `logDirectory`. */
function stageCopies(
  drafts: readonly FileDraft[],
  logs: readonly string[],
  logDirectory: string,
  signal: AbortSignal,
): RepairPlan['stageChanges'] {
  return async (stagingDir) => {
    const output = join(stagingDir, 'logs')
    await fillDirectory({ output, signal }, (directory) => writePieces(drafts, directory, signal))
    const names = drafts.map(({ name }) => name)
    return replacementChanges(logs, names, output, logDirectory)
  }
}

/** Describes a copy of the file as its unchanged ranges, with one corrected byte between each two. */
function piecesWithFixes(file: string, fixes: readonly ByteFix[]): readonly Piece[] {
  const sortedFixes = [...fixes].sort((a, b) => a.offset - b.offset)
  const chunkStarts = [0, ...sortedFixes.map(({ offset }) => offset + 1)]
  return chunkStarts.flatMap((from, i): readonly Piece[] => {
    const fix = sortedFixes[i]
    if (fix === undefined) return [{ kind: 'range', file, from, to: statSync(file).size }]
    return [
      { kind: 'range', file, from, to: fix.offset },
      { kind: 'bytes', bytes: Uint8Array.of(fix.value) },
    ]
  })
}

/** Fills gaps with the records of another member. */
export async function planLogPatch(
  logs: readonly string[],
  peers: readonly string[],
  examination: Examination,
  work: ReadOptions,
  stagingDir: string,
): Promise<RepairPlan> {
  const { serverPaths } = examination
  const planPatchInto = (output: string) => planPatch({ ...work, logPaths: logs, peers, output })
  const change = await planPatchInto(join(stagingDir, 'logs'))
  const writeSteps = change.plan.steps.filter(({ action }) => action === 'write')
  const names = writeSteps.map(({ target }) => basename(target))
  const conflict = nameConflict(names, logs, serverPaths.logs)
  if (change.refused !== null) return refusedPlan(change.refused, LOSES_NOTHING, change.findings)
  if (conflict !== undefined) return conflict
  const isLossless = !change.findings.some(({ code }) => code === 'log.lost')
  const { loses } = change.plan
  // If the patch cannot tell where the loss ends, the highest zxid that is known to have existed bounds it.
  const isOpenEnded = loses.firstZxid !== null && loses.lastZxid === null
  const boundedLoss = isOpenEnded ? cutLoss(loses.firstZxid - 1n, loses, await namedZxids(examination)) : loses
  return writingPlan({
    steps: stepsInto(serverPaths.logs, writeSteps),
    // Dropping bytes that are not records loses nothing.
    loses: isLossless ? LOSES_NOTHING : boundedLoss,
    findings: change.findings.filter(({ code }) => code === 'log.patched' || code === 'log.lost'),
    mustStartCleanly: isLossless,
    stageChanges: async (stagingPath) => {
      const output = join(stagingPath, 'logs')
      const patch = await planPatchInto(output)
      await patch.apply()
      return replacementChanges(logs, names, output, serverPaths.logs)
    },
  })
}

/** The loss of every transaction that is known to have existed after the truncation point. */
export function cutLoss(cutZxid: bigint, countedLoss: Loss, knownZxids: readonly bigint[]): Loss {
  const zxids = [countedLoss.lastZxid ?? 0n, ...knownZxids, cutZxid + 1n]
  const lastLostZxid = zxids.reduce(maxOf)
  const { txns, znodes, bytes } = countedLoss
  const rangeLoss = lossOf(cutZxid + 1n, lastLostZxid, { znodes, bytes })
  return { ...rangeLoss, txns: Math.max(rangeLoss.txns, txns) }
}

/** Adopts the steps of a plan that writes staged logs. They lose their numbers, and name the final files instead. */
export function stepsInto(logDirectory: string, steps: Plan['steps']): RepairPlan['steps'] {
  return steps.map(({ n: _, ...step }) => ({ ...step, target: join(logDirectory, basename(step.target)) }))
}
