import { spawnSync } from 'node:child_process'
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { LITERALS } from '../src/serverlog/rules/index.ts'
import type { BenchOptions } from './main.ts'
import { type Command, runInTurn, runOnce } from './measure.ts'
import { atMost, headline, peakAtMost, type Row, slower, told } from './rows.ts'

const ROUNDS = 3
const DIFFERENT_ERRORS = 1_000_000
const STAMP = /^\d{4}-\d\d-\d\d \S{12}/gm

function line(level: string, place: string, message: string): string {
  return `2026-01-01 00:00:00,000 [myid:1] - ${level}  [NIOServerCxn.Factory:0.0.0.0/0.0.0.0:2181:${place}] - ${message}\n`
}

/** What a busy server of 3.4 logs for one short-lived client. */
export function client(n: number): string {
  const [address, session] = [`/10.0.${n % 200}.${n % 251}:${30_000 + n}`, `0x1000${(n * 7919).toString(16)}`]
  return [
    line('INFO', 'NIOServerCnxnFactory@222', `Accepted socket connection from ${address}`),
    line('INFO', 'ZooKeeperServer@949', `Client attempting to establish new session at ${address}`),
    line(
      'INFO',
      'ZooKeeperServer@694',
      `Established session ${session} with negotiated timeout 30000 for client ${address}`,
    ),
    line(
      'WARN',
      'NIOServerCnxn@376',
      `Unable to read additional data from client sessionid ${session}, likely client has closed socket`,
    ),
    line('INFO', 'NIOServerCnxn@1056', `Closed socket connection for client ${address} which had sessionid ${session}`),
  ].join('')
}

/** Repeats a block until the file has the size, ten seconds later each time. */
export function writeLog(file: string, block: string, megabytes: number): void {
  const bytes = Buffer.from(block, 'latin1')
  const stamps = [...block.matchAll(STAMP)].map(({ index }) => index)
  const descriptor = openSync(file, 'w')
  for (let n = 0; n * bytes.length < megabytes * 1e6; n++) {
    const stamp = Buffer.from(
      new Date(Date.UTC(2026, 0, 1) + n * 10_000).toISOString().slice(0, 23).replace('T', ' ').replace('.', ','),
    )
    for (const at of stamps) bytes.set(stamp, at)
    writeSync(descriptor, bytes)
  }
  closeSync(descriptor)
}

/** Each error has a word of its own, so no two fall into one group. */
function writeDifferentErrors(file: string, count: number): void {
  const word = (n: number): string => n.toString(26).replace(/\d/g, (digit) => 'qrstuvwxyz'[Number(digit)]!)
  const descriptor = openSync(file, 'w')
  for (let from = 0; from < count; from += 1000) {
    const errors = Array.from({ length: Math.min(1000, count - from) }, (_, n) =>
      line('ERROR', 'DataTree@1', `Cannot handle ${word(from + n)}`),
    )
    writeSync(descriptor, errors.join(''))
  }
  closeSync(descriptor)
}

function* differentErrors(zkops: Command, log: string, count: number): Generator<Row> {
  writeDifferentErrors(log, count)
  const { cpuMs, peakMiB } = runOnce(zkops, [1])
  yield atMost(`diagnose, ${count} different errors, peak`, peakMiB, 150, 'MiB')
  yield told('the same, CPU time', cpuMs / 1000, 's')
  const { stdout } = spawnSync(zkops[0], [...zkops.slice(1), '--json'], { encoding: 'utf8' })
  if (JSON.parse(stdout).unexplained.errors !== count) throw new Error('diagnose did not count every error')
  yield atMost('the same, size of the JSON report', stdout.length / 1024, 100, 'KiB')
}

/** The text that is repeated in each kind of server log. */
export function logBlocks(root: string): Record<string, string> {
  const recorded = (name: string): string =>
    gunzipSync(readFileSync(join(root, 'test/fixtures/server-logs', name, 'zk1.log.gz'))).toString('latin1')
  return {
    'client traffic and restarts':
      recorded('3.4.14/rolling-restart') + Array.from({ length: 1000 }, (_, n) => client(n)).join(''),
    'an election loop': recorded('3.9.5/election-loop'),
    'one warning on every line': Array.from({ length: 1000 }, (_, n) =>
      line('WARN', 'NIOServerCnxnFactory@211', `Too many connections from /10.0.0.${n % 251} - max is 60`),
    ).join(''),
    'an unknown warning on every line': Array.from({ length: 1000 }, (_, n) =>
      line('WARN', 'DataTree@301', `Unheard-of state of session 0x1000${(n * 7919).toString(16)}`),
    ).join(''),
  }
}

/** Compares with grep, which counts the lines that contain any literal of the rules. */
export async function* diagnose(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  const directory = mkdtempSync(join(tmpdir(), 'zkops-bench-diagnose-'))
  try {
    const [log, patterns] = [join(directory, 'zookeeper.log'), join(directory, 'patterns')]
    writeFileSync(patterns, LITERALS.map((literal) => `${literal.replace(/[.$]/g, '\\$&')}\n`).join(''))
    // With its output on /dev/null, grep would stop at the first match.
    const grep: Command = ['sh', '-c', 'LC_ALL=C grep -E -c -f "$0" "$1" > "$1.count"', patterns, log]
    const zkops: Command = [process.execPath, join(root, 'bin/run.js'), 'diagnose', log]
    for (const [name, block] of Object.entries(logBlocks(root))) {
      writeLog(log, block, megabytes)
      const [ours, theirs] = runInTurn([zkops, grep], ROUNDS, {
        exits: [0, 1],
      })
      const row = slower(`diagnose, ${megabytes} MB, ${name}: grep -E -c`, ours!, theirs!, 3)
      yield name === 'client traffic and restarts'
        ? headline(row, '`diagnose`, 1 GB of server logs', '`grep -E -c` with the literals of all rules')
        : row
      yield peakAtMost('the same, peak', ours!, 150)
    }
    yield* differentErrors(zkops, log, Math.round((DIFFERENT_ERRORS * megabytes) / 1000))
  } finally {
    rmSync(directory, { recursive: true })
  }
}
