import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { describeError } from '../../src/cli/error-text.ts'
import { connectHint, type Usage } from '../../src/cli/first-guess.ts'
import { exampleOf, memberHint } from '../../src/cli/missing-input.ts'
import { type ErrorDetails, ZkopsError } from '../../src/support/errors.ts'
import { ROOT, zkops } from '../helpers/cli/run.ts'

const USAGES: Record<string, Usage> = JSON.parse(readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8')).commands

test.each([
  ['health:check', 'zk1:2181', 'Unexpected argument: zk1:2181', 'zk1:2181'],
  ['health:check', 'a:2181,b:2181 --quiet', 'Unexpected argument: a:2181,b:2181', 'a:2181,b:2181'],
  ['health:check', '--quiet [::1]:2181', 'Unexpected argument: [::1]:2181', '[::1]:2181'],
  ['health:check', 'zk1', 'Unexpected argument: zk1', 'zk1'],
  ['health:check', '-server 10.0.0.1', 'Nonexistent flag: -server', '10.0.0.1'],
  ['ensemble:status', '--server=zk1:2181', 'Nonexistent flag: --server=zk1:2181', 'zk1:2181'],
  ['znode:ls', 'zk1:2181', 'invalid znode path "zk1:2181": must start with "/"', 'zk1:2181'],
])('%s %s suggests --connect', (id, line, message, servers) => {
  expect(connectHint(message, line.split(' '), USAGES[id])).toContain(`--connect ${servers}`)
})

test.each([
  ['log:dump', 'zk1:2181', 'zk1:2181 does not exist'],
  ['health:check', 'zk2:2181 --connect zk1:2181', 'Unexpected argument: zk2:2181'],
  ['health:check', '--auth-user bob pin:1234', 'Unexpected argument: (hidden)'],
  ['health:check', '--timeout zk1:2181', 'invalid duration "zk1:2181"'],
  ['ensemble:status', '--server 2', 'Nonexistent flag: --server'],
  ['config:joiner', '--server zk4:2888', 'invalid server "zk4:2888"'],
  ['data:repair', 'dir --zookeeper 3.99', 'unknown release 3.99'],
])('%s %s does not suggest --connect', (id, line, message) => {
  expect(connectHint(message, line.split(' '), USAGES[id])).toBeUndefined()
})

test('no suggested example applies a plan or has a placeholder', () => {
  const examples = Object.entries(USAGES).flatMap(([id, usage]) => exampleOf(id, usage) ?? [])
  expect(examples.length).toBeGreaterThan(100)
  expect(examples.filter((example) => /--execute|<%| \| /.test(example))).toEqual([])
})

test.each([
  ['config generate', 'missing one of --install or --output, one of --profile or --with'],
  ['config generate --profile small --output out', 'missing one of --connect or --inventory or --server'],
  ['config lint --verbose', 'missing argument CONFIGS'],
  ['log diff', 'missing argument A and B'],
  ['data purge --keep 3', 'no data directory specified'],
  ['diagnose', 'nothing to diagnose'],
])('%s says what is missing and gives an example', async (line, message) => {
  const { exitCode, stderr } = await zkops(line.split(' '))
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining(`error: ${message}`)])
  expect(stderr.match(/Example: zkops .*/g)).toEqual([expect.stringContaining(line.split(' --')[0]!)])
})

test('accepts "version", and suggests --connect for a stray address', { tags: ['slow'] }, async () => {
  expect(await zkops(['version'])).toEqual(await zkops(['--version']))
  for (const line of ['health check zk1:2181', 'ensemble status zk1:2181']) {
    const { exitCode, stderr } = await zkops(line.split(' '))
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining('Did you mean --connect zk1:2181?')])
  }
})

test('--member is suggested for missing files only where it reads them', () => {
  expect(memberHint('files', USAGES['data:doctor']!)).toContain('--member ID')
  expect(memberHint('files', USAGES['roll:config']!)).toBeUndefined()
})

test('the hints for missing input do not depend on the wording of the error', () => {
  const context = { bin: 'zkops', command: 'data:doctor', argv: ['--json'], usage: USAGES['data:doctor']! }
  const hintOf = (message: string, details: ErrorDetails) =>
    describeError(new ZkopsError('usage', message, details), context).json.error.hint
  expect(hintOf('reworded', { missing: 'files' })).toMatch(/--member ID.*Example: zkops data doctor/s)
  expect(hintOf('reworded', { missing: 'argument', hint: 'Try 3.', hasExample: true })).toBe('Try 3.')
  expect(hintOf('missing data directory', {})).toBeUndefined()
})
