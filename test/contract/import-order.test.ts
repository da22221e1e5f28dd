import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../helpers/cli/run.ts'

const TOPICS = [
  ...'log snapshot config data quorum inspect znode preflight health ensemble'.split(' '),
  ...'diagnose roll member install reconfig recover sandbox backup demo meta'.split(' '),
]

/** The directories of src/, lowest first. A file may import only from its own directory and from earlier ones. */
const ORDER = [
  ...'support schemas formats tree config quorum io datadir net sandbox'.split(' '),
  ...'hosts ensemble change znodes apps backup input serverlog'.split(' '),
  ...TOPICS.map((topic) => `operations/${topic}`),
  'target',
  'render',
  'cli',
  'commands',
]

/** Imports that the order would allow, but that would put I/O into renderers or ZooKeeper logic into the frame. */
const SKIPS = {
  render: ({ to, typeOnly }) => !typeOnly && /^(io|datadir|config|net|sandbox|tree)\//.test(to) && !isPure(to),
  cli: ({ to }) => !/^(support|target|render|cli)\//.test(to),
  commands: ({ to }) => /^(formats|tree|net|sandbox)\//.test(to),
}

const SRC = join(ROOT, 'src')
const read = (file) => readFileSync(join(SRC, file), 'utf8')
const isPure = (file) => !/from 'node:(fs|net|tls|https?|child_process)/.test(read(file))
const layerOf = (file) => file.split('/', file.startsWith('operations/') ? 2 : 1).join('/')
const files = readdirSync(SRC, { recursive: true, encoding: 'utf8' }).filter(
  (file) => file.endsWith('.ts') && !file.includes('/assembly/'),
)

const IMPORT = /^(?:import|export) (type )?(?:[^'\n]*|\{[^}]*\} from )'(\.[^']+)'$|\bimport\('(\.[^']+)'\)/gm
const imports = files.flatMap((from) =>
  [...read(from).matchAll(IMPORT)].map(([, type, path, lazy]) => ({
    from,
    to: normalize(join(dirname(from), path ?? lazy)),
    typeOnly: type !== undefined,
  })),
)
const named = (list) => list.map(({ from, to }) => `${from} imports ${to}`)

test('every source file belongs to a known layer', () => {
  expect(files.filter((file) => !ORDER.includes(layerOf(file)))).toEqual([])
})

test('no import points to a later directory', () => {
  expect(imports.length).toBeGreaterThan(files.length)
  const upward = imports.filter(({ from, to }) => ORDER.indexOf(layerOf(to)) > ORDER.indexOf(layerOf(from)))
  expect(named(upward)).toEqual([])
})

test('renderers, the CLI frame and commands stay above the operations', () => {
  expect(named(imports.filter((one) => SKIPS[layerOf(one.from)]?.(one)))).toEqual([])
})

const RESOLVER = /^target\//
const DISCOVERY = /^ensemble\/discovery\/(discover|ask|this-host|ssh|pods|containers)\.ts$/

test('only the CLI frame resolves a target, and nothing else searches for one', () => {
  const outsideResolver = imports.filter(({ from }) => !RESOLVER.test(from) && !from.startsWith('ensemble/discovery/'))
  expect(named(outsideResolver.filter(({ from, to }) => RESOLVER.test(to) && layerOf(from) !== 'cli'))).toEqual([])
  // The exceptions act on no target: the login of this host's zkCli.sh, a hint for a missing file, the file that `init`
  // writes, and the completion of names.
  expect(
    outsideResolver
      .filter(({ to }) => DISCOVERY.test(to))
      .map(({ from }) => from)
      .sort(),
  ).toEqual(['ensemble/credentials/host.ts', 'input/missing-file.ts'])
  expect(
    files.filter((file) => !RESOLVER.test(file) && /(?<!function )findInventory\(/.test(read(file))).sort(),
  ).toEqual(['operations/config/inventory/init.ts', 'operations/meta/complete/answers.ts'])
})

test('the log scanner is in no import cycle', () => {
  const reached = new Set(['formats/txnlog/scan.ts'])
  const runtime = imports.filter(({ typeOnly }) => !typeOnly)
  for (const file of reached) for (const { from, to } of runtime) if (from === file) reached.add(to)
  expect(named(runtime.filter(({ from, to }) => reached.has(from) && to === 'formats/txnlog/scan.ts'))).toEqual([])
})
