/*
 * Random start cases: the data of a real server, with or without a separate log directory, with random system
 * properties and one to three damages. Beyond `randomDamage`, they cover names, copies, links, compression, records
 * with recomputed checksums, files of another history and epoch files.
 */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { basename, join } from 'node:path'
import { isAtLeast } from '../../../src/sandbox/releases.ts'
import { FIXTURES, fixtureLogs } from '../fixtures/fixtures.ts'
import { type DoctorCase, historyOf } from '../oracles/server-start.ts'
import { DamagedDirectory, DamagedFile, filesIn, randomDamage } from './damaged-directory.ts'

/** The two directories of a server that was killed. */
export interface Source {
  readonly name: string
  readonly dataDir: string
  readonly logDir: string
}

/** Returns every fixture whose records the release can read. */
export function fixtureSources(version: string): readonly Source[] {
  const members = fixtureLogs().map(({ name }) => /^([\d.]+)\/(.*)\/datalog\//.exec(name))
  const names = new Set(members.flatMap((match) => (match === null ? [] : `${match[1]}/${match[2]}`)))
  return [...names]
    .filter((name) => isAtLeast(version, '3.5') || !isAtLeast(name.split('/', 1)[0]!, '3.5'))
    .map((name) => ({ name, dataDir: join(FIXTURES, name, 'data'), logDir: join(FIXTURES, name, 'datalog') }))
}

type Random = () => number

interface Context {
  readonly directory: DamagedDirectory
  readonly others: readonly Source[]
  readonly random: Random
}

const pick = <T>(random: Random, all: readonly T[]): T => all[Math.floor(random() * all.length)]!

function anyFile({ directory, random }: Context, kind = ''): DamagedFile | undefined {
  const names = filesIn(directory.version2).filter((name) => name.startsWith(kind))
  return names.length === 0 ? undefined : new DamagedFile(join(directory.version2, pick(random, names)))
}

/** Returns a zxid near those of the directory, or an extreme one. */
function someZxid({ directory, random }: Context): string {
  const known = filesIn(directory.version2).flatMap((name) => /\.([0-9a-f]+)$/.exec(name)?.[1] ?? [])
  if (known.length === 0 || random() < 0.1) return pick(random, ['0', '1', 'ffffffff', '500000001', '7fffffffffffffff'])
  const near = BigInt(`0x${pick(random, known)}`) + BigInt(Math.floor(random() * 9) - 4)
  return (near < 0n ? 0n : near).toString(16)
}

const SUFFIXES = ['.bak', '.gz', '.snappy', '.tmp', '.1', '.x.gz', '..gz', '.', 'x', ' ']
const EPOCHS = [
  '0',
  '1',
  '2',
  '3',
  '4',
  '5',
  ' 2',
  '2 ',
  '2\n',
  '\n2',
  '',
  'x',
  '-1',
  '99',
  '0x2',
  '2\r3',
  '٢',
  '\ufeff2',
]

/** Picks a log and counts its records. Returns undefined if it has none. */
function recordsOf(context: Context): { readonly log: DamagedFile; readonly count: number } | undefined {
  const log = anyFile(context, 'log.')
  const count = log === undefined ? 0 : log.records().length
  return log === undefined || count === 0 ? undefined : { log, count }
}

const DAMAGES: Readonly<Record<string, (context: Context) => string | undefined>> = {
  bytes: ({ directory, random }) => randomDamage(directory, random, 1),
  suffix(context) {
    const file = anyFile(context)
    const name = `${basename(file?.file ?? '')}${pick(context.random, SUFFIXES)}`
    file?.rename(name)
    return name
  },
  copy(context) {
    const file = anyFile(context)
    if (file === undefined) return undefined
    const name = `${basename(file.file).split('.')[0]}.${someZxid(context)}${context.random() < 0.3 ? pick(context.random, SUFFIXES) : ''}`
    if (!existsSync(join(context.directory.version2, name))) file.copy(name)
    return `${basename(file.file)} to ${name}`
  },
  empty(context) {
    const name = `${pick(context.random, ['log', 'snapshot'])}.${someZxid(context)}`
    if (!existsSync(join(context.directory.version2, name))) context.directory.write(name, '')
    return name
  },
  directory(context) {
    const name = `${pick(context.random, ['log', 'snapshot'])}.${someZxid(context)}`
    if (!existsSync(join(context.directory.version2, name))) mkdirSync(join(context.directory.version2, name))
    return name
  },
  compress(context) {
    const file = anyFile(context, context.random() < 0.8 ? 'snapshot.' : 'log.')
    if (context.random() < 0.5) file?.gzip()
    else file?.snappy()
    return basename(file?.file ?? '')
  },
  link(context) {
    const file = anyFile(context)
    if (file === undefined) return undefined
    const elsewhere = join(context.directory.dir, `elsewhere-${basename(file.file)}`)
    renameSync(file.file, elsewhere)
    symlinkSync(elsewhere, file.file)
    if (context.random() < 0.2) rmSync(elsewhere)
    return basename(file.file)
  },
  record(context) {
    const found = recordsOf(context)
    const n = Math.floor(context.random() * (found?.count ?? 0))
    found?.log.restamp(n, (payload) => {
      payload[Math.floor(context.random() * payload.length)]! ^= 1 << Math.floor(context.random() * 8)
      return payload
    })
    return found === undefined ? undefined : `${basename(found.log.file)} ${n}`
  },
  zxid(context) {
    const found = recordsOf(context)
    const n = Math.floor(context.random() * (found?.count ?? 0))
    const zxid = BigInt.asIntN(64, BigInt(`0x${someZxid(context)}`))
    found?.log.restamp(n, (payload) => void payload.writeBigInt64BE(zxid, 12))
    return found === undefined ? undefined : `${basename(found.log.file)} ${n} ${zxid}`
  },
  drop(context) {
    const found = recordsOf(context)
    if (found === undefined || found.count < 3) return undefined
    const from = Math.floor(context.random() * (found.count - 1))
    const to = Math.min(found.count, from + 1 + Math.floor(context.random() * 5))
    found.log.drop(from, to)
    return `${basename(found.log.file)} ${from} to ${to}`
  },
  swap(context) {
    const [one, other] = [anyFile(context, 'log.'), anyFile(context, 'log.')]
    if (one === undefined || other === undefined) return undefined
    const bytes = one.bytes
    one.edit(() => other.bytes)
    other.edit(() => bytes)
    return `${basename(one.file)} and ${basename(other.file)}`
  },
  checksum(context) {
    const file = anyFile(context, 'snapshot.')
    if (file === undefined || file.bytes.length < 100) return undefined
    const at = Math.floor(context.random() * file.bytes.length)
    file.reseal((bytes) => void (bytes[at]! ^= 1 << Math.floor(context.random() * 8)))
    return `${basename(file.file)} at ${at}`
  },
  foreign({ directory, others, random }) {
    const other = pick(random, others)
    const source = join(random() < 0.5 ? other.dataDir : other.logDir, 'version-2')
    const name = pick(random, filesIn(source))
    directory.write(name, readFileSync(join(source, name)))
    return `${name} of ${other.name}`
  },
  epoch({ directory, random }) {
    const name = pick(random, [
      'currentEpoch',
      'acceptedEpoch',
      'currentEpoch.tmp',
      'acceptedEpoch.tmp',
      'updatingEpoch',
    ])
    const text = pick(random, EPOCHS)
    directory.write(name, text)
    return `${name} ${JSON.stringify(text)}`
  },
}

const FLAGS = [
  'zookeeper.digest.enabled=false',
  'zookeeper.serializeLastProcessedZxid.enabled=false',
  'zookeeper.snapshot.trust.empty=true',
  'zookeeper.db.autocreate=false',
  'zookeeper.extendedTypesEnabled=true',
  'zookeeper.closeSessionTxn.enabled=false',
  'zookeeper.datadir.autocreate=false',
]

/** Creates `dir` as a damaged copy of one of `sources`. Files of the other sources may be mixed in. */
export function randomStart(dir: string, sources: readonly Source[], random: Random): DoctorCase {
  const source = pick(random, sources)
  const [dataDir, logDir] = [join(dir, 'data'), join(dir, random() < 0.25 ? 'logs' : 'data')]
  const version2 = join(dataDir, 'version-2')
  mkdirSync(version2, { recursive: true })
  for (const from of [source.dataDir, source.logDir]) {
    for (const name of filesIn(join(from, 'version-2'))) cpSync(join(from, 'version-2', name), join(version2, name))
  }
  const history = historyOf(dataDir)
  const directory = new DamagedDirectory(dataDir)
  const descriptions: string[] = []
  for (let n = Math.floor(random() * 3); n >= 0; n--) {
    const kind = pick(random, Object.keys(DAMAGES))
    descriptions.push(`${kind} ${DAMAGES[kind]!({ directory: directory, others: sources, random }) ?? '-'}`)
  }
  if (logDir !== dataDir) {
    mkdirSync(join(logDir, 'version-2'), { recursive: true })
    const logs = readdirSync(version2).filter((name) => name.startsWith('log.') || (random() < 0.02 && name !== ''))
    for (const name of logs) renameSync(join(version2, name), join(logDir, 'version-2', name))
  }
  const flags = FLAGS.filter(() => random() < 0.12)
  const role = existsSync(join(version2, 'currentEpoch')) !== random() < 0.2 ? 'quorum' : 'standalone'
  const isForeign = descriptions.some(
    (one) => one.startsWith('foreign') || one.startsWith('zxid') || one.startsWith('record'),
  )
  return {
    name: `${source.name}: ${descriptions.join(', ')} ${flags.join(' ')}${logDir === dataDir ? '' : ' apart'}`,
    role,
    dataDir,
    logDir,
    flags,
    // A different transaction with the same zxid does not count as a loss from this history.
    history: isForeign ? new Map() : history,
  }
}
