/* No error repeats a secret that was passed in place of a file name, or to a flag that does not exist. */
import { join } from 'node:path'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { describeError } from '../../src/cli/error-text.ts'
import { createStyle } from '../../src/render/common/style.ts'
import { ZkopsError } from '../../src/support/errors.ts'
import { readBounded } from '../../src/support/limits.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { zkopsProcess } from '../helpers/cli/run.ts'
import { create } from '../helpers/commands/backup.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

const SECRET = 'Tr0ub4dor3'
/** These commands fail before they connect. */
const LS = ['znode', 'ls', '/', '--connect', '127.0.0.1:1']
const PEM = `-----BEGIN PRIVATE KEY-----\n${`MIG//${SECRET}`.repeat(30)}\n-----END PRIVATE KEY-----`

test.each([
  ['a password as its file', [...LS, '--auth-user', 'super', '--password-file', SECRET]],
  ['a JAAS section as its file', [...LS, '--jaas', `Client { Module required username="u" password="${SECRET}"; };`]],
  ['properties as their file', [...LS, '--client-config', `ssl.keyStore.password=${SECRET}`]],
  ['a private key as a certificate', [...LS, `--tls-ca=${PEM}`]],
  ['a flag of another tool', [...LS, `--password=${SECRET}`]],
  ['a password after the user', [...LS, '--auth-user', 'super', SECRET]],
  ['a setting with spaces', ['config', 'explain', `ssl.keyStore.password=a ${SECRET}`]],
  ['its separate value', ['log', 'verify', '--password', SECRET]],
  ['a login in the connect string', ['znode', 'ls', '/', '--connect', `super:${SECRET}@127.0.0.1:1`]],
  ['a login in a repository URL', ['backup', 'ls', '--repo', `ftp://user:${SECRET}@127.0.0.1/x`]],
  ['an unquoted value', ['znode', 'set', '/a', 'password', SECRET]],
  ['a value that looks like a flag', ['znode', 'set', '/a', 'x', `-${SECRET}`]],
  ['an unknown command', [`--token=${SECRET}`, 'status']],
])('%s is not printed', { tags: ['slow'] }, async (_, args) => {
  for (const format of [[], ['--json']]) {
    const { exitCode, stdout, stderr } = await zkopsInProcess([...args, ...format])
    expect([2, 3], stderr).toContain(exitCode)
    expect(stdout + stderr).not.toContain(SECRET)
  }
})

test('an age identity passed instead of its file name is not printed', { tags: ['slow'] }, async () => {
  const identity = await generateIdentity()
  const repo = join(scratchDirectory(), 'repo')
  await create(repo, join(FIXTURES, 'examples'), '--recipient', await identityToRecipient(identity))
  const verify = ['backup', 'verify', '--repo', repo, '--json']
  for (const { exitCode, stdout, stderr } of [
    await zkopsInProcess([...verify, '--identity', identity]),
    await zkopsProcess(verify, { env: { ZKOPS_BACKUP_IDENTITY: identity } }),
  ]) {
    expect(exitCode).toBe(3)
    expect(stderr).toContain('takes the name of a file')
    expect(stdout + stderr).not.toContain(identity.slice(16))
  }
})

function shown(error: unknown, argv: readonly string[]): string {
  const { json, text } = describeError(error, { bin: 'zkops', argv, environment: {} })
  return JSON.stringify(json) + text(createStyle({ color: false, unicode: false }))
}

function readError(file: string): unknown {
  try {
    return readBounded(file, { bytes: 1 } as Parameters<typeof readBounded>[1])
  } catch (error) {
    return error
  }
}

test('no generated password appears in an error message', { tags: ['slow'] }, async () => {
  const part = fc.string({ maxLength: 200 })
  await fc.assert(
    fc.property(part, part, (start, end) => {
      const password = `x${start}${SECRET}${end}`
      expect(shown(readError(password), ['--password-file', password])).not.toContain(SECRET)
    }),
    { seed: 1, numRuns: 200 },
  )
})

test.each([
  ['--password-file', '/etc/zkops-missing/super'],
  ['--password-file', 'missing.txt'],
  ['--identity', 'missing'],
  ['--jaas', 'conf/missing-jaas.conf'],
])('%s %s is a file name, and is shown', (flag, file) => {
  expect(shown(readError(file), [flag, file])).toContain(`${file} does not exist`)
})

test('a short secret leaves the words of the message intact', () => {
  expect(shown(new ZkopsError('usage', 'Unexpected argument: e'), ['--password', 'e'])).toContain(
    'Unexpected argument: (hidden)',
  )
})

test.each([
  [['--froce', '--yes', '-f'], '--froce, --yes, -f'],
  [['--mode=1', '-hunter2'], '--mode=1, (hidden)'],
  [['-hunter2, --word', '--yes'], '(hidden), --yes'],
])('of the unknown flags %j, only those that may be a secret are hidden', (words, expected) => {
  const error = new ZkopsError('usage', `Nonexistent flags: ${words.join(', ')}`)
  expect(shown(error, ['--auth-user', 'bob', ...words])).toContain(`Nonexistent flags: ${expected}\n`)
})
