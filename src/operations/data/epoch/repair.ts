/*
 * epoch repair:
 *
 * 1. The values are derived from the data and the other members (values.ts). If none differs, nothing is done.
 * 2. Before currentEpoch is set to the epoch of the data, the predicted start must reach the last zxid without damage,
 *    gaps or digest mismatches. Data of an epoch that was never accepted needs consent.
 * 3. The old files are saved in an undo bundle, each new one is written atomically, and the server's rules are checked
 *    again.
 */

import { readFile, realpath } from 'node:fs/promises'
import { join } from 'node:path'
import { changeLockFor, type RunLocked } from '../../../change/files/change-lock.ts'
import { type OfflineChange, runningRefusalAt } from '../../../change/files/guard.ts'
import { type FileChange, prepareSwap } from '../../../change/files/prepare-swap.ts'
import { applySwap } from '../../../change/files/swap-files.ts'
import { type Bundle, undoCommand } from '../../../change/files/undo-bundle.ts'
import { rootOf } from '../../../datadir/data-files.ts'
import { blankError, isBlank } from '../../../datadir/resolve/blank.ts'
import type { DataLocation } from '../../../datadir/resolve/input.ts'
import { isFreshRestore, unknownRefusal } from '../../../datadir/resolve/layout-findings.ts'
import { readEpochFiles } from '../../../datadir/startup/epoch/files.ts'
import { epochAcceptance } from '../../../datadir/startup/epoch/foreign.ts'
import { simulateEpochCheck } from '../../../datadir/startup/epoch/start.ts'
import { predictMember, untrustedEpochReason } from '../../../datadir/startup/member-start.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../../formats/txnlog/scan.ts'
import { resolveAllServerDirectories } from '../../../input/directories.ts'
import { hex64 } from '../../../support/bigint.ts'
import {
  type Check,
  LOSES_NOTHING,
  makePlan,
  type Refusal,
  refusal,
  refusedChange,
  refusedPreview,
  reversibleStep,
  throwIfRefused,
  withNotes,
} from '../../../support/change.ts'
import { groupBy } from '../../../support/group.ts'
import { quoted } from '../../../support/shell-words.ts'
import { accessChecks } from '../access-check.ts'
import { unfinishedRefusal } from '../doctor/unfinished.ts'
import { type EpochOptions, type MemberEpochs, othersThan, readEpochs } from './inspect.ts'
import { ENSEMBLE_DATA, peerEpochs } from './suspicious.ts'
import { type EpochWrite, epochWrites } from './values.ts'

interface Target extends EpochWrite {
  readonly member: MemberEpochs
  readonly file: string
}

export interface EpochRepairOptions extends EpochOptions {
  /** Repair only the first directory. The others only show which epochs the members have reached. */
  readonly firstOnly?: boolean
  /** The first directory, if it is a member's copy. Its configuration names the paths of another host. */
  readonly copy?: DataLocation | undefined
  readonly acceptLoss?: boolean
  /** The command that a refusal prints, if it is not `epoch repair`. */
  readonly command?: string
  readonly running?: RunningMembers | undefined
}

export interface RunningMembers {
  /** The epoch of each member that serves. */
  readonly epochs: readonly bigint[]
  /** Whether a quorum has all writes of the repaired member. */
  haveWrites(lastZxid: bigint): Promise<boolean>
}

/** Throws `input.*` when a directory or a log cannot be opened. */
export async function planEpochRepair(options: EpochRepairOptions): Promise<OfflineChange> {
  const locks = await readMembersWithLocks(options)
  const members = [...locks.keys()]
  const selectedMembers = options.firstOnly ? members.slice(0, 1) : members
  const targets = selectedMembers.flatMap((member): Target[] => {
    const writes = epochWrites(member, othersThan(member, members))
    return writes.map((write) => ({ ...write, member, file: join(member.location.snapshots, write.name) }))
  })
  const changedMembers = members.filter((member) => targets.some((target) => target.member === member))
  const { objections, notes } = await judgeOrigins(changedMembers, members, options.running)
  const plan = makePlan({
    kind: 'epoch repair',
    base: {
      directories: members.map(({ location, reach }) => ({ directory: location.directory, lastZxid: reach.lastZxid })),
    },
    steps: targets.map(({ file, value, why }) => reversibleStep('write', file, `${value}: ${why}`)),
    loses: objections.length === 0 ? LOSES_NOTHING : { ...LOSES_NOTHING, uncounted: ENSEMBLE_DATA },
    undo: 'The original files are kept in zkops-undo in the data directory; zkops data undo restores them.',
  })

  const layoutRefusal = unknownLayoutRefusal(selectedMembers, changedMembers)
  if (layoutRefusal !== undefined) return refusedChange(plan, layoutRefusal)
  if (members.every(({ location }) => isBlank(location.layout))) throw blankError(members[0]!.location.directory)
  for (const member of changedMembers) {
    const refused = await memberRefusal(member, options)
    if (refused !== undefined) return refusedChange(plan, refused)
  }

  const directories = changedMembers.flatMap(({ location }) => [location.snapshots, location.logs])
  const change = {
    plan: withNotes(plan, notes),
    refused: null,
    findings: [],
    directories,
    apply: () => apply(targets, locks, options.signal),
  }
  if (objections.length === 0) return change

  // The data may be from another ensemble, so the user must accept the loss and confirm by typing the path.
  const confirmation = options.directories[0] ?? options.config!
  if (options.acceptLoss) return { ...change, plan: withNotes(change.plan, objections), typed: confirmation }
  const command = `${options.command ?? commandOf(options)} --accept-loss --confirm ${quoted(confirmation)}`
  const why = `${objections.join('; ')}. The data may be from another ensemble: zkops data doctor proposes a quarantine or a resync. If this is a deliberate restore, to accept the loss, run: ${command}`
  return refusedPreview(plan, refusal('loss', why))
}

/** Reads each member, in the order of the arguments. Its value runs a change under the lock of its directories. */
async function readMembersWithLocks(options: EpochRepairOptions): Promise<ReadonlyMap<MemberEpochs, RunLocked>> {
  const locks = new Map<MemberEpochs, RunLocked>()
  for (const location of await locationsOf(options)) {
    const { snapshots, logs } = location
    const runLocked = await changeLockFor(rootOf(snapshots), [snapshots, logs])
    locks.set(await readEpochs(location, { ...options, depth: 'whole' }), runLocked)
  }
  return locks
}

async function memberRefusal(member: MemberEpochs, options: EpochOptions): Promise<Refusal | undefined> {
  const { location } = member
  return (
    (await runningRefusalAt(location)) ??
    (await unfinishedRefusal(rootOf(location.snapshots))) ??
    (await unverifiedZxidRefusal(member, options))
  )
}

/** A freshly restored member has no logs yet, which matters only if its files are changed. */
function unknownLayoutRefusal(
  selectedMembers: readonly MemberEpochs[],
  changedMembers: readonly MemberEpochs[],
): Refusal | undefined {
  for (const member of selectedMembers) {
    const { layout } = member.location
    if (layout === undefined || (isFreshRestore(layout) && !changedMembers.includes(member))) continue
    const layoutRefusal = unknownRefusal(layout.unknowns)
    if (layoutRefusal !== undefined) return layoutRefusal
  }
  return undefined
}

async function locationsOf({ copy, directories, ...options }: EpochRepairOptions): Promise<readonly DataLocation[]> {
  if (copy === undefined) return resolveAllServerDirectories(directories, options)
  if (directories.length <= 1) return [copy]
  // The copy stands for the first directory and the first log directory. The rest belong to its peers.
  const peerOptions = { ...options, logDirs: options.logDirs?.slice(1) }
  return [copy, ...(await resolveAllServerDirectories(directories.slice(1), peerOptions))]
}

/** Checks that the data of each repaired member is from its own ensemble. */
async function judgeOrigins(
  changedMembers: readonly MemberEpochs[],
  members: readonly MemberEpochs[],
  running: RunningMembers | undefined,
): Promise<Record<'objections' | 'notes', readonly string[]>> {
  const objections: string[] = []
  const notes = running?.epochs.length === 0 ? ['no other member serves, so their epochs were not checked'] : []
  for (const member of changedMembers) {
    const { files, reach, location } = member
    const epochs = [...peerEpochs(othersThan(member, members)), ...(running?.epochs ?? [])]
    const acceptance = epochAcceptance(files, reach.lastZxid, epochs)
    if (acceptance.answer === 'yes' || (await running?.haveWrites(reach.lastZxid))) continue
    if (acceptance.answer === 'no') objections.push(`${location.directory}: ${acceptance.why}`)
    else notes.push(`${location.directory} has no valid epoch file, so its data is assumed to be from this ensemble`)
  }
  return { objections, notes }
}

function commandOf({ directories, config, logDirs = [], juteMaxbuffer }: EpochOptions): string {
  const words = [...directories]
  if (config !== undefined) words.push('--config', config)
  for (const directory of logDirs) words.push('--log-dir', directory)
  if (juteMaxbuffer !== DEFAULT_JUTE_MAXBUFFER) words.push('--jute-maxbuffer', String(juteMaxbuffer))
  return `zkops epoch repair ${words.map(quoted).join(' ')}`
}

/** Returns a refusal if the last zxid, and therefore its epoch, cannot be trusted. */
async function unverifiedZxidRefusal(
  { location, reach }: MemberEpochs,
  options: EpochOptions,
): Promise<Refusal | undefined> {
  const { start } = await predictMember(location, options)
  const replayedZxid = start.replayed?.lastZxid
  const objection = untrustedEpochReason(start)
  if (objection === undefined && replayedZxid === reach.lastZxid) return undefined
  const why = `${location.directory}: ${objection?.message ?? `replaying the logs reaches only ${hex64(replayedZxid!)}`}`
  const counterexample = objection?.file === undefined ? null : { finding: objection.code, file: objection.file }
  return { code: 'refused.unproven', why, counterexample }
}

async function apply(targets: readonly Target[], locks: ReadonlyMap<MemberEpochs, RunLocked>, signal: AbortSignal) {
  const byMember = groupBy(targets, ({ member }) => member)
  const bundles: Bundle[] = []
  for (const [member, memberTargets] of byMember) {
    const runLocked = locks.get(member)!
    bundles.push(await runLocked(() => writeEpochFiles(member, memberTargets, signal)))
  }

  const verified: Check[] = []
  for (const { file, value } of targets) {
    verified.push({ check: file, ok: (await readFile(file, 'utf8')) === String(value), detail: `contains ${value}` })
  }
  for (const { location, reach } of byMember.keys()) {
    const files = await readEpochFiles(location.snapshots)
    // 'tmp' selects the rules of current releases, which also read currentEpoch.tmp.
    const start = simulateEpochCheck(files, reach.lastZxid, 'tmp', location.snapshots)
    const detail = start.outcome === 'serves' ? `a member starts with epoch ${start.current}` : start.message
    verified.push({ check: `rules of a server for ${location.directory}`, ok: start.outcome === 'serves', detail })
    verified.push(...accessChecks(location, reach.lastZxid))
  }
  const undo = bundles.map((bundle) => undoCommand(bundle)).join(' && ')
  return { stepsDone: targets.length, verified, journal: bundles.at(-1)?.directory ?? null, undo }
}

async function writeEpochFiles(member: MemberEpochs, targets: readonly Target[], signal: AbortSignal): Promise<Bundle> {
  throwIfRefused(await runningRefusalAt(member.location))
  const changes: FileChange[] = []
  for (const { file, value } of targets) {
    // Replace the target of a symbolic link, not the link.
    const target = await realpath(file).catch(() => file)
    changes.push({ kind: 'write', target, bytes: Buffer.from(String(value)) })
  }
  const bundle = await prepareSwap(rootOf(member.location.snapshots), 'epoch repair', changes, signal)
  await applySwap(bundle)
  return bundle
}
