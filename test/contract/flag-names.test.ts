/* A member is selected with --member, and a release with --zookeeper. --server and --servers only define ensembles. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { Manifest } from '../../src/operations/meta/complete/model.ts'
import { ROOT } from '../helpers/cli/run.ts'

const manifest: Manifest = JSON.parse(readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8'))
const FLAGS = Object.entries(manifest.commands).flatMap(([id, { flags }]) =>
  Object.values(flags).map((flag) => ({ ...flag, command: id.replaceAll(':', ' ') })),
)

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
