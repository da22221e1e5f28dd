/* A member is selected with --member, and a release with --zookeeper. --server and --servers only define ensembles. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { Manifest } from '../../src/operations/meta/complete/model.ts'
import { completionRequest } from '../../src/operations/meta/complete/request.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { ROOT } from '../helpers/cli/run.ts'

const manifest: Manifest = JSON.parse(readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8'))
const FLAGS = Object.entries(manifest.commands).flatMap(([id, { flags }]) =>
  Object.values(flags).map((flag) => ({ ...flag, command: id.replaceAll(':', ' ') })),
)
const RELEASED_SPELLINGS = [
  ['backup create', '--server', '--member'],
  ['data doctor', '--server', '--zookeeper'],
  ['data repair', '--server', '--zookeeper'],
  ['health check', '--server', '--member'],
  ['roll config', '--servers', '--member'],
  ['roll restart', '--servers', '--member'],
  ['roll upgrade', '--servers', '--member'],
] as const

test('only commands that define an ensemble list --server or --servers', () => {
  const commands = FLAGS.filter(({ name }) => /^servers?$/.test(name)).map(({ command }) => command)
  expect(commands.sort()).toEqual([
    'backup restore',
    'config generate',
    'config joiner',
    'quorum simulate',
    'reconfig apply',
    'recover apply',
    'recover plan',
  ])
})

test.each([
  ['member', /^<ids?>$/],
  ['zookeeper', /^<3\.[\d.]+>$/],
])('--%s takes the same kind of value in every command', (name, placeholder) => {
  expect(FLAGS.filter((flag) => flag.name === name && !placeholder.test(flag.helpValue ?? ''))).toEqual([])
})

test.each(RELEASED_SPELLINGS)('%s parses and completes %s as %s', async (command, released, current) => {
  const words = command.split(' ')
  expect((await zkopsInProcess([...words, released])).stderr).toContain(`Flag ${current} expects a value`)
  const { wanted } = completionRequest(manifest, [...words, released, ''])
  expect(wanted.kind).toBe(current === '--member' ? 'server' : 'release')
})

test('no help, page or message shows a command with a released spelling', { tags: ['slow'] }, () => {
  const files = ['src', 'docs', 'templates']
    .flatMap((directory) => readdirSync(join(ROOT, directory), { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile() && !entry.parentPath.includes('/schemas/generated'))
    .map((entry) => join(entry.parentPath, entry.name))
  const names = RELEASED_SPELLINGS.map(([command]) => command)
  const pattern = new RegExp(`(${names.join('|')})\\b.* --servers?\\b`, 'g')
  expect(
    [join(ROOT, 'README.md'), ...files].flatMap((file) => readFileSync(file, 'utf8').match(pattern) ?? []),
  ).toEqual([])
  for (const name of names) expect(JSON.stringify(manifest.commands[name.replace(' ', ':')])).not.toContain('--server')
})
