/*
 * An operator who follows the advice of zkops, and the model's check of the result. Offline advice comes from real files.
 * Live advice comes from scripted members that answer four-letter commands and sessions from the model, not from real servers.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CompareDataResult } from '../../../../src/operations/data/compare.ts'
import type { Divergence } from '../../../../src/operations/ensemble/divergence.ts'
import { writeOldFile } from '../../builders/log.ts'
import { fakeMember, fakeResponses, LOOKING_RESPONSES } from '../../mocks/fake-member.ts'
import { logBytes, type Point } from '../backup/files.ts'
import { contentOf, electionWinner, type Member, type Tree } from './ensemble.ts'
import { generateHistory, type History, resume, treeOf } from './history.ts'
import { servingMembers } from './sessions.ts'

/** The operations under test. */
export interface Advisor {
  compare(directories: string[]): Promise<CompareDataResult>
  /** Whether data compare exits with 0. */
  agree(result: CompareDataResult): boolean
  divergence(connect: string, trees: boolean): Promise<Divergence>
  /** Whether a resync of the directory is said to lose nothing, given the leader's tree. */
  mayResync?(directory: string, leader: Tree): Promise<boolean>
}

export interface Outcome {
  readonly kind: string
  /** Harmful advice, a false "same" or a false "different". */
  readonly faults: string[]
  /** The answers of zkops, which show that it does not pass by giving no advice. */
  readonly answers: string[]
}

const LOG_PADDING = 64

const pathOf = ({ operation }: Point): string | undefined => ('path' in operation ? operation.path : undefined)

/** Whether the tree shows the effect of the write. Ephemeral znodes end with their session, so they are not counted. */
function shows(tree: Tree, write: Point): boolean {
  const path = pathOf(write)!
  const [own, written] = [tree.znodes.get(path), write.znodes.get(path)]
  if (written === undefined) return own === undefined && tree.applied.includes(write)
  return written.owner === 0n && own?.mtime === written.mtime && own.data === written.data
}

/** The acknowledged writes that one of the `wiped` trees shows, and that `kept` neither shows nor has overwritten. */
function lostWrites({ ensemble }: History, wiped: readonly Tree[], kept: Tree): Point[] {
  return ensemble.acknowledged.filter((write) => {
    const path = pathOf(write)
    if (path === undefined || !wiped.some((tree) => shows(tree, write)) || shows(kept, write)) return false
    const deleted = write.operation.kind === 'delete' ? write.previous!.znodes.get(path)! : undefined
    if (deleted !== undefined) return deleted.owner === 0n && kept.znodes.get(path)?.ctime === deleted.ctime
    return !kept.applied.some((later) => pathOf(later) === path && later.timeMs > write.timeMs)
  })
}

const describe = (writes: readonly Point[]): string =>
  writes
    .slice(0, 3)
    .map((write) => `${write.operation.kind} ${pathOf(write)} at 0x${write.zxid.toString(16)}`)
    .join(', ')

async function followOffline(history: History, advisor: Advisor, root: string, outcome: Outcome): Promise<void> {
  const { ensemble, kind, digests } = history
  const directories = ensemble.members.map((member) => ensemble.save(member, root, digests))
  if (ensemble.members.every(({ disk }) => disk.logs.length === 0)) return
  const result = await advisor.compare(directories)
  const trees = ensemble.members.map(treeOf)
  const isEqual = new Set(trees.map((tree) => tree && contentOf(tree, history.digests))).size === 1
  const isLevel = new Set(trees.map((tree) => tree?.zxid)).size === 1
  if (advisor.agree(result) && !isEqual) outcome.faults.push('data compare exits with 0 for different trees')
  if (result.data?.verdict === 'same' && isLevel && !isEqual) outcome.faults.push('data compare: false "same"')
  if (kind === 'healthy' && result.data?.verdict === 'different') outcome.faults.push('data compare: false "different"')
  const hasLogs = ensemble.members.every(({ disk }) => disk.logs.length > 0)
  // Once the logs of its time are purged, a discarded tail cannot be told from a committed one, and is reported.
  const isWarned = result.findings.some(({ code }) => code === 'compare.given-up')
  if (kind === 'healthy' && isEqual && isLevel && hasLogs && !isWarned && !advisor.agree(result)) {
    outcome.faults.push(`data compare exits with 1 for equal members: ${result.findings.map(({ code }) => code)}`)
  }
  outcome.answers.push(`files ${result.data?.verdict}`, result.truth === null ? 'chose nobody' : 'chose a member')
  if (result.truth === null) return
  // The operator runs the printed exports, and then resyncs all other members from the chosen one.
  const isSaved = (write: Point): boolean =>
    result.findings.some(({ file, remedy = '' }) => {
      const root = /zkops znode export (\S+)/.exec(remedy)?.[1]
      const covers = root === '/' || `${pathOf(write)}/`.startsWith(`${root}/`)
      return covers && write.operation.kind !== 'delete' && shows(trees[directories.indexOf(file!)]!, write)
    })
  const kept = trees[directories.indexOf(result.truth)]
  const present = trees.filter((tree) => tree !== undefined)
  const lost =
    kept === undefined ? ensemble.acknowledged : lostWrites(history, present, kept).filter((write) => !isSaved(write))
  if (lost.length > 0) outcome.faults.push(`"continue with ${result.truth.slice(-2)}" loses ${describe(lost)}`)
}

/** Damages one record that a start replays, and returns its zxid. */
function damageRecord({ digests }: History, { id, disk }: Member, root: string): bigint | undefined {
  const log = disk.logs.at(-1) ?? []
  const index = Math.floor(log.length / 2) - 1
  if (log.length < 2 || log[index]!.zxid <= disk.snapshots.at(-1)!.zxid) return undefined
  const bytes = logBytes(log, digests)
  const offset = logBytes(log.slice(0, index), digests).length - LOG_PADDING
  writeOldFile(
    join(root, `m${id}/version-2/log.${log[0]!.zxid.toString(16)}`),
    bytes.fill(0xaa, offset + 12, offset + 16),
  )
  return log[index]!.zxid
}

/** The proof also refuses if the other members differ from each other. That needs sessions, so real servers test it. */
async function followResync(history: History, advisor: Advisor, root: string, outcome: Outcome): Promise<void> {
  const { leader, members, running } = history.ensemble
  const candidates = members.filter((one) => one !== leader && treeOf(one) !== undefined)
  if (leader === undefined || advisor.mayResync === undefined || candidates.length === 0) return
  // A member with another tree than the leader's is the interesting one.
  const differs = ({ tree }: Member): boolean =>
    contentOf(tree, history.digests) !== contentOf(leader.tree, history.digests)
  const member = candidates.find(differs) ?? candidates[0]!
  const others = running.filter((one) => one !== member)
  if (2 * others.length <= members.length || others.some(differs)) return
  const damaged = damageRecord(history, member, root)
  const allowed = await advisor.mayResync(join(root, `m${member.id}`), leader.tree)
  outcome.answers.push(allowed ? 'resync allowed' : 'resync refused')
  const isLevel = member.tree.zxid === leader.tree.zxid
  if (history.kind === 'healthy' && isLevel && !allowed)
    outcome.faults.push(`the resync of healthy m${member.id} is refused`)
  // The write in a damaged record is gone before the resync.
  const lost = (allowed ? lostWrites(history, [member.tree], leader.tree) : []).filter(({ zxid }) => zxid !== damaged)
  if (lost.length > 0) outcome.faults.push(`the resync of m${member.id} loses ${describe(lost)}`)
}

function responsesOf({ ensemble, digests }: History, member: Member, ports: readonly number[]): Record<string, string> {
  if (!member.running || ensemble.leader === undefined) return LOOKING_RESPONSES
  const mode = member === ensemble.leader ? 'leader' : 'follower'
  const version = digests ? '3.8.6' : '3.5.10'
  const servers = ports.map(
    (port, i) => `server.${i + 1}=127.0.0.1:${2001 + i}:${3001 + i}:participant;127.0.0.1:${port}`,
  )
  const zxid = `0x${member.tree.zxid.toString(16)}`
  const words = fakeResponses({ id: member.id, mode, zxid, version, membership: [...servers, 'version=100000000'] })
  const znodes = [...member.tree.znodes.values()]
  const metrics = {
    version: `${version}-293c895a, built on 2026-02-11 20:18 UTC`,
    server_state: mode,
    znode_count: znodes.length + 1,
    ephemerals_count: znodes.filter(({ owner }) => owner !== 0n).length,
    ...(digests && { digest_mismatches_count: member.mismatches }),
  }
  return {
    srvr: words.srvr!.replace('Node count: 5', `Node count: ${metrics.znode_count}`),
    conf: words.conf!.replace('clientPort=2181', `clientPort=${ports[member.id - 1]}`),
    mntr: Object.entries(metrics)
      .map(([name, value]) => `zk_${name}\t${value}\n`)
      .join(''),
    ...(digests && { hash: [...member.digests].map(([at, digest]) => `${at.toString(16)}: ${digest}\n`).join('') }),
  }
}

async function followLive(history: History, advisor: Advisor, outcome: Outcome): Promise<void> {
  const { ensemble } = history
  if (ensemble.leader === undefined) return
  const scripts = ensemble.members.map((): Record<string, string> => ({}))
  const fakes = await Promise.all(scripts.map((words) => fakeMember({ kind: 'words', words })))
  const ports = fakes.map(({ port }) => port)
  for (const [i, member] of ensemble.members.entries()) Object.assign(scripts[i]!, responsesOf(history, member, ports))
  const connect = ports.map((port) => `127.0.0.1:${port}`).join()
  try {
    judgeLive(history, 'live', await advisor.divergence(connect, false), outcome)
    for (const member of ensemble.running) servingMembers.set(ports[member.id - 1]!, member)
    judgeLive(history, 'trees', await advisor.divergence(connect, true), outcome)
  } finally {
    servingMembers.clear()
    await Promise.all(fakes.map((fake) => fake[Symbol.asyncDispose]()))
  }
}

/** A `live` result rests on counts and digests alone, because no member has accepted a session. */
function judgeLive(history: History, by: 'live' | 'trees', { verdict, findings }: Divergence, outcome: Outcome): void {
  const { ensemble, kind } = history
  const fault = (text: string) => outcome.faults.push(`ensemble divergence (${by}): ${text}`)
  outcome.answers.push(`${by} ${verdict}`)
  const isEqual = new Set(ensemble.running.map(({ tree }) => contentOf(tree, history.digests))).size === 1
  if (verdict === 'same' && !isEqual) fault('false "same"')
  if (verdict === 'diverged' && (kind === 'healthy' || (by === 'trees' && isEqual))) fault('false "different"')
  // The operator empties each member that a remedy tells to resync, and it gets the tree of the others' leader.
  const advised = findings.filter(({ member, remedy = '' }) => member !== undefined && WIPE.test(remedy))
  const members = ensemble.running.map((member) => ({ ...member }))
  for (const { member: id } of advised) {
    const wiped = members.find((member) => `${member.id}` === id)!
    const { tree } = electionWinner(members.filter((member) => member !== wiped))
    const lost = lostWrites(history, [wiped.tree], tree)
    if (lost.length > 0) fault(`emptying server ${id} loses ${describe(lost)}`)
    outcome.answers.push('advised a resync')
    wiped.tree = tree
  }
}

/** An instruction to resync, unless it comes after a comparison of the trees. */
const WIPE = /^(?!.*--trees).*\b(resync|wipe|empty)\b/is

export async function followAdvice(seed: number, advisor: Advisor): Promise<Outcome> {
  const history = generateHistory(seed)
  const outcome: Outcome = { kind: history.kind, faults: [], answers: [] }
  const root = mkdtempSync(join(tmpdir(), 'zkops-history-'))
  try {
    await followOffline(history, advisor, root, outcome)
    await followResync(history, advisor, root, outcome)
    resume(history)
    await followLive(history, advisor, outcome)
    return outcome
  } finally {
    rmSync(root, { recursive: true })
  }
}
