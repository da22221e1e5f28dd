/*
 * Directories for a start that nobody has thought of: the data of a real server, its logs together with the snapshots or
 * apart, under random properties, with one to three damages. They reach further than `randomDamage`: names, copies,
 * links, packing, records with fresh checksums, files of another history, epoch files.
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

/** Every fixture whose records a release knows. */
export function fixtureSources(version: string): readonly Source[] {
  const members = fixtureLogs().map(({ name }) => /^([\d.]+)\/(.*)\/datalog\//.exec(name))
  const places = new Set(members.flatMap((match) => (match === null ? [] : `${match[1]}/${match[2]}`)))
  return [...places]
    .filter((name) => isAtLeast(version, '3.5') || !isAtLeast(name.split('/', 1)[0]!, '3.5'))
    .map((name) => ({ name, dataDir: join(FIXTURES, name, 'data'), logDir: join(FIXTURES, name, 'datalog') }))
}

type Random = () => number

interface Chaos {
  readonly victim: DamagedDirectory
  readonly others: readonly Source[]
  readonly random: Random
}

const pick = <T>(random: Random, all: readonly T[]): T => all[Math.floor(random() * all.length)]!

function anyFile({ victim, random }: Chaos, kind = ''): DamagedFile | undefined {
  const names = filesIn(victim.version2).filter((name) => name.startsWith(kind))
  return names.length === 0 ? undefined : new DamagedFile(join(victim.version2, pick(random, names)))
}

/** A zxid near those of the directory, or a strange one. */
function someZxid({ victim, random }: Chaos): string {
  const known = filesIn(victim.version2).flatMap((name) => /\.([0-9a-f]+)$/.exec(name)?.[1] ?? [])
  if (known.length === 0 || random() < 0.1) return pick(random, ['0', '1', 'ffffffff', '500000001', '7fffffffffffffff'])
  const near = BigInt(`0x${pick(random, known)}`) + BigInt(Math.floor(random() * 9) - 4)
  return (near < 0n ? 0n : near).toString(16)
}

const ENDINGS = ['.bak', '.gz', '.snappy', '.tmp', '.1', '.x.gz', '..gz', '.', 'x', ' ']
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

/** A log with records; a log without them is nothing to change a record in. */
function recordsOf(chaos: Chaos): { readonly log: DamagedFile; readonly count: number } | undefined {
  const log = anyFile(chaos, 'log.')
  const count = log === undefined ? 0 : log.records().length
  return log === undefined || count === 0 ? undefined : { log, count }
}

const MISCHIEF: Readonly<Record<string, (chaos: Chaos) => string | undefined>> = {
  bytes: ({ victim, random }) => randomDamage(victim, random, 1),
  ending(chaos) {
    const file = anyFile(chaos)
    const name = `${basename(file?.file ?? '')}${pick(chaos.random, ENDINGS)}`
    file?.rename(name)
    return name
  },
  copy(chaos) {
    const file = anyFile(chaos)
    if (file === undefined) return undefined
    const name = `${basename(file.file).split('.')[0]}.${someZxid(chaos)}${chaos.random() < 0.3 ? pick(chaos.random, ENDINGS) : ''}`
    if (!existsSync(join(chaos.victim.version2, name))) file.copy(name)
    return `${basename(file.file)} to ${name}`
  },
  empty(chaos) {
    const name = `${pick(chaos.random, ['log', 'snapshot'])}.${someZxid(chaos)}`
    if (!existsSync(join(chaos.victim.version2, name))) chaos.victim.write(name, '')
    return name
  },
  folder(chaos) {
    const name = `${pick(chaos.random, ['log', 'snapshot'])}.${someZxid(chaos)}`
    if (!existsSync(join(chaos.victim.version2, name))) mkdirSync(join(chaos.victim.version2, name))
    return name
  },
  pack(chaos) {
    const file = anyFile(chaos, chaos.random() < 0.8 ? 'snapshot.' : 'log.')
    if (chaos.random() < 0.5) file?.gzip()
    else file?.snappy()
    return basename(file?.file ?? '')
  },
  link(chaos) {
    const file = anyFile(chaos)
    if (file === undefined) return undefined
    const elsewhere = join(chaos.victim.dir, `elsewhere-${basename(file.file)}`)
    renameSync(file.file, elsewhere)
    symlinkSync(elsewhere, file.file)
    if (chaos.random() < 0.2) rmSync(elsewhere)
    return basename(file.file)
  },
  record(chaos) {
    const found = recordsOf(chaos)
    const n = Math.floor(chaos.random() * (found?.count ?? 0))
    found?.log.restamp(n, (payload) => {
      payload[Math.floor(chaos.random() * payload.length)]! ^= 1 << Math.floor(chaos.random() * 8)
      return payload
    })
    return found === undefined ? undefined : `${basename(found.log.file)} ${n}`
  },
  zxid(chaos) {
    const found = recordsOf(chaos)
    const n = Math.floor(chaos.random() * (found?.count ?? 0))
    const zxid = BigInt.asIntN(64, BigInt(`0x${someZxid(chaos)}`))
    found?.log.restamp(n, (payload) => void payload.writeBigInt64BE(zxid, 12))
    return found === undefined ? undefined : `${basename(found.log.file)} ${n} ${zxid}`
  },
  drop(chaos) {
    const found = recordsOf(chaos)
    if (found === undefined || found.count < 3) return undefined
    const from = Math.floor(chaos.random() * (found.count - 1))
    const to = Math.min(found.count, from + 1 + Math.floor(chaos.random() * 5))
    found.log.drop(from, to)
    return `${basename(found.log.file)} ${from} to ${to}`
  },
  swap(chaos) {
    const [one, other] = [anyFile(chaos, 'log.'), anyFile(chaos, 'log.')]
    if (one === undefined || other === undefined) return undefined
    const bytes = one.bytes
    one.edit(() => other.bytes)
    other.edit(() => bytes)
    return `${basename(one.file)} and ${basename(other.file)}`
  },
  seal(chaos) {
    const file = anyFile(chaos, 'snapshot.')
    if (file === undefined || file.bytes.length < 100) return undefined
    const at = Math.floor(chaos.random() * file.bytes.length)
    file.reseal((bytes) => void (bytes[at]! ^= 1 << Math.floor(chaos.random() * 8)))
    return `${basename(file.file)} at ${at}`
  },
  foreign({ victim, others, random }) {
    const other = pick(random, others)
    const folder = join(random() < 0.5 ? other.dataDir : other.logDir, 'version-2')
    const name = pick(random, filesIn(folder))
    victim.write(name, readFileSync(join(folder, name)))
    return `${name} of ${other.name}`
  },
  epoch({ victim, random }) {
    const name = pick(random, [
      'currentEpoch',
      'acceptedEpoch',
      'currentEpoch.tmp',
      'acceptedEpoch.tmp',
      'updatingEpoch',
    ])
    const text = pick(random, EPOCHS)
    victim.write(name, text)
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

/** A random start in `dir`, which is made: a copy of one of `sources`, others lend it files. */
export function randomStart(dir: string, sources: readonly Source[], random: Random): DoctorCase {
  const source = pick(random, sources)
  const [dataDir, logDir] = [join(dir, 'data'), join(dir, random() < 0.25 ? 'logs' : 'data')]
  const version2 = join(dataDir, 'version-2')
  mkdirSync(version2, { recursive: true })
  for (const from of [source.dataDir, source.logDir]) {
    for (const name of filesIn(join(from, 'version-2'))) cpSync(join(from, 'version-2', name), join(version2, name))
  }
  const history = historyOf(dataDir)
  const victim = new DamagedDirectory(dataDir)
  const told: string[] = []
  for (let n = Math.floor(random() * 3); n >= 0; n--) {
    const kind = pick(random, Object.keys(MISCHIEF))
    told.push(`${kind} ${MISCHIEF[kind]!({ victim, others: sources, random }) ?? '-'}`)
  }
  if (logDir !== dataDir) {
    mkdirSync(join(logDir, 'version-2'), { recursive: true })
    const logs = readdirSync(version2).filter((name) => name.startsWith('log.') || (random() < 0.02 && name !== ''))
    for (const name of logs) renameSync(join(version2, name), join(logDir, 'version-2', name))
  }
  const flags = FLAGS.filter(() => random() < 0.12)
  const role = existsSync(join(version2, 'currentEpoch')) !== random() < 0.2 ? 'quorum' : 'standalone'
  const isForeign = told.some((one) => one.startsWith('foreign') || one.startsWith('zxid') || one.startsWith('record'))
  return {
    name: `${source.name}: ${told.join(', ')} ${flags.join(' ')}${logDir === dataDir ? '' : ' apart'}`,
    role,
    dataDir,
    logDir,
    flags,
    // what another history has under the same zxid is no loss of this one
    history: isForeign ? new Map() : history,
  }
}
