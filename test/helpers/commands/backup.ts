/* Members with synthetic histories, and wrappers of the backup commands. */

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { OP } from '../../../src/formats/txnlog/ops.ts'
import type { Txn } from '../../../src/formats/txnlog/types.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { childNames } from '../assertions/children.ts'
import { log, OPEN_ACL, text, txn } from '../builders/log.ts'
import { BASE, node, snapshot } from '../builders/snapshot.ts'
import { zkopsInProcess } from '../cli/in-process.ts'
import { BIN } from '../cli/run.ts'
import { openTree } from './open-input.ts'

export const READ_OPTIONS = { juteMaxbuffer: 8 << 20, signal: new AbortController().signal, progress: noProgress }
const START_MS = 1_763_000_000_000

export const zxid = (epoch: number, counter: number): bigint => (BigInt(epoch) << 32n) + BigInt(counter)
export const hex = (value: bigint): string => `0x${value.toString(16)}`

/** One transaction per second, and an hour per epoch. */
export const timeOf = (one: bigint, startMs = START_MS): number =>
  startMs + (Number(one >> 32n) % 1000) * 3_600_000 + Number(one & 0xffff_ffffn) * 1000

/** Each transaction creates a znode that is named after its zxid. */
export function writes(epoch: number, from: number, to: number, startMs = START_MS, data = text('x')): Txn[] {
  return Array.from({ length: to - from + 1 }, (_, i) => {
    const one = zxid(epoch, from + i)
    const body = { path: text(`/${hex(one)}`), data, acl: OPEN_ACL, ephemeral: false, parentCversion: -1 }
    return txn(one, OP.create, { kind: 'create', ...body }, { timeMs: BigInt(timeOf(one, startMs)) })
  })
}

export const namesOf = (...parts: readonly Txn[][]): string[] =>
  parts
    .flat()
    .map(({ header }) => hex(header.zxid))
    .sort()

export function snapshotOf(txns: readonly Txn[]): Buffer {
  const nodes = txns.map(({ header: { zxid: one, timeMs } }) =>
    node(`/${hex(one)}`, { czxid: one, mzxid: one, pzxid: one, ctimeMs: timeMs, mtimeMs: timeMs }),
  )
  const root = { ...BASE[0]!, stat: { ...BASE[0]!.stat, pzxid: txns.at(-1)?.header.zxid ?? 0n } }
  return snapshot([root, ...BASE.slice(1), ...nodes], { blocks: { digest: null, lastZxid: null } })
}

export interface MemberFiles {
  readonly logs: readonly Txn[][]
  /** The zxid of each name, and the transactions in the snapshot. Default: the empty snapshot.0. */
  readonly snapshots?: readonly (readonly [bigint, readonly Txn[]])[]
  /** Default: the epoch of the newest file. */
  readonly epoch?: number
}

/** Replaces the files of a member. */
export function writeMember(directory: string, { logs, snapshots = [[0n, []]], epoch }: MemberFiles): string {
  const dir = join(directory, 'version-2')
  rmSync(dir, { recursive: true, force: true })
  mkdirSync(dir, { recursive: true })
  for (const txns of logs) writeFileSync(join(dir, `log.${txns[0]!.header.zxid.toString(16)}`), log(txns, 4096))
  for (const [name, txns] of snapshots) writeFileSync(join(dir, `snapshot.${name.toString(16)}`), snapshotOf(txns))
  const zxids = [...logs.flat().map(({ header }) => header.zxid), ...snapshots.map(([name]) => name)]
  const current = epoch ?? Math.max(...zxids.map((one) => Number(one >> 32n)))
  for (const name of current === 0 ? [] : ['currentEpoch', 'acceptedEpoch'])
    writeFileSync(join(dir, name), String(current))
  return directory
}

/** Runs a backup command with --json. */
export async function backup(command: string, repo: string, ...args: string[]) {
  const { exitCode, stdout, stderr } = await zkopsInProcess(['backup', command, '--json', '--repo', repo, ...args])
  const json = JSON.parse(stdout)
  const code: string | undefined = json.refused?.code ?? json.error?.code
  const codes: string[] = json.findings?.map((finding: { code: string }) => finding.code) ?? []
  return { exitCode, json, stderr, code, codes }
}

export async function create(repo: string, ...args: string[]) {
  const result = await backup('create', repo, ...args)
  expect(result.exitCode, JSON.stringify(result.json)).toBe(0)
  return result
}

/** Backs up one log for each transaction. Several backups are needed, because one would join the older logs. */
export async function createWithOneObjectEach(repo: string, member: string, txns: readonly Txn[]): Promise<void> {
  const logsPerBackup = 60
  for (let count = 0; count < txns.length; count += logsPerBackup) {
    await create(repo, writeMember(member, { logs: txns.slice(0, count + logsPerBackup).map((one) => [one]) }))
  }
}

/** The restorable ranges of all timelines, each as `timeline: from-to`. */
export async function ranges(repo: string): Promise<string[]> {
  const { timelines = [] } = (await backup('ls', repo)).json
  return timelines.flatMap((one: { timeline: number; ranges: { fromZxid: string; toZxid: string }[] }) =>
    one.ranges.map(({ fromZxid, toZxid }) => `${one.timeline}: ${fromZxid}-${toZxid}`),
  )
}

let restores = 0

/** Restores a point next to the repository, and returns the znodes under the root or the code of the failure. */
export async function restored(
  repo: string,
  at: string | bigint = 'latest',
  ...args: string[]
): Promise<readonly string[] | string> {
  const output = `${repo}-restored-${++restores}`
  const confirm = args.includes('--accept-loss') ? ['--confirm', output] : []
  const point = typeof at === 'bigint' ? hex(at) : at
  const { code } = await backup('restore', repo, '--at', point, '--output', output, '--execute', ...confirm, ...args)
  if (code !== undefined) return code
  const { tree } = await openTree({ ...READ_OPTIONS, location: output })
  return childNames(tree, '/')!.filter((name) => name !== 'zookeeper')
}

/** The paths of the files in a repository whose keys match. */
export function objectFiles(repo: string, pattern = /./): string[] {
  return readdirSync(repo, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((file) => pattern.test(file.slice(repo.length + 1)))
    .sort()
}

export function flipByte(file: string, position = 0.5): void {
  const bytes = readFileSync(file)
  bytes[Math.floor(bytes.length * position)]! ^= 0x04
  writeFileSync(file, bytes)
}

export interface RunningArchiver {
  readonly child: ChildProcess
  output(): string
  /** Resolves with the exit code. */
  stop(signal?: NodeJS.Signals): Promise<number | null>
}

/** Starts `backup archive`. It is killed when the test ends. */
export function startArchiver(args: readonly string[], env: NodeJS.ProcessEnv = {}): RunningArchiver {
  const child = spawn(process.execPath, [BIN, 'backup', 'archive', ...args], {
    env: { ...process.env, NODE_EXTRA_CA_CERTS: undefined, NODE_ENV: undefined, ...env },
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk))
  const closed = once(child, 'close')
  const stop = async (signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> => {
    child.kill(signal)
    return (await closed)[0]
  }
  onTestFinished(async () => void (await stop('SIGKILL')))
  return { child, output: () => output, stop }
}
