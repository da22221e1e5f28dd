import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { readMembershipEntries } from '../../src/config/entries.ts'
import { passwordIn } from '../../src/ensemble/inventory/password.ts'
import { readInventory } from '../../src/ensemble/inventory/read.ts'
import { LIMITS, MAX_WAIT_DAYS, readBounded, readBoundedInput, type SizeLimit } from '../../src/support/limits.ts'
import { exactSizeText } from '../../src/support/size.ts'
import { onWarning } from '../../src/support/warn.ts'
import { ROOT, zkops } from '../helpers/cli/run.ts'

const cwd = mkdtempSync(join(tmpdir(), 'zkops-input-'))
afterAll(() => rmSync(cwd, { recursive: true }))

function written(content: string | Buffer, name = 'input'): string {
  writeFileSync(join(cwd, name), content)
  return join(cwd, name)
}

describe('limits', () => {
  truncateSync(written('', 'big'), 2 ** 30)

  test('the manual lists every limit', () => {
    const page = readFileSync(join(ROOT, 'docs/limits.md'), 'utf8')
    for (const { subject, bytes } of Object.values(LIMITS))
      expect(page).toContain(`| ${subject} | ${exactSizeText(bytes)} |`)
    expect(page).toContain(`| ${MAX_WAIT_DAYS} days |`)
  })

  test.each([readBounded, readBoundedInput])('$name reads up to the limit and no further', async (reader) => {
    const read = async (file: string): Promise<Buffer> => reader(file, { subject: 'a sample', bytes: 100_000 })
    const full = 'abcdefghij'.repeat(10_000)
    expect(String(await read(written(full)))).toBe(full)
    await expect(read(written(`${full}k`))).rejects.toMatchObject({ code: 'input.too-long' })
    await expect(read('/dev/zero')).rejects.toMatchObject({ code: 'input.too-long' })
  })

  test.each<[string, SizeLimit]>([
    ['reconfig apply big', LIMITS.membership],
    ['reconfig apply -', LIMITS.membership],
    ['reconfig apply --plan big', LIMITS.savedPlan],
    ['quorum simulate big', LIMITS.simulation],
    ['ensemble status --inventory big', LIMITS.inventory],
    ['ensemble status --config big', LIMITS.configuration],
    ['config lint big', LIMITS.configuration],
    ['config fmt big', LIMITS.configuration],
    ['log dump --config big', LIMITS.configuration],
  ])('%s names its limit within a small heap', async (line, { subject, bytes }) => {
    const options = { cwd, input: Buffer.alloc(2 << 20), nodeArgs: ['--max-old-space-size=64'] }
    const stderr = expect.stringContaining(`the limit for ${subject} is ${exactSizeText(bytes)}`)
    expect(await zkops(line.split(' '), options)).toMatchObject({ exitCode: 3, stderr })
  })

  test.each(['ensemble status --timeout', 'ensemble top --interval', 'roll restart --settle', 'health check --splay'])(
    '%s does not overflow a timer',
    async (line) => {
      const result = await zkops([...line.split(' '), '30d', '--inventory', 'missing.yaml'], { cwd })
      expect(result).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('24 days') })
    },
  )
})

describe.each<[string, (text: string) => string | Buffer]>([
  ['UTF-8', (text) => text],
  ['UTF-8 with a byte order mark and CRLF', (text) => `\ufeff${text.replaceAll('\n', '\r\n')}`],
  ['UTF-8 with CR', (text) => text.replaceAll('\n', '\r')],
  ['UTF-16LE', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['UTF-16BE', (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
])('%s', (_, encode) => {
  test('a password file', () => expect(passwordIn(written(encode('sécret\n')))).toBe('sécret'))

  test('a membership list saved by Java', async () => {
    const file = written(encode('#Tue Nov 24\nserver.1=zk1\\:2888\\:3888;2181\nversion=100000000\n'))
    expect(await readMembershipEntries(file, undefined)).toEqual(['server.1=zk1:2888:3888;2181'])
  })

  test('an inventory with quoted numbers', () => {
    const text =
      'ensembles:\n  prod:\n    timeout: 1m30s\n    servers: [{id: "1", host: zk1, ports: {client: "2182"}}]\n'
    const expected = { timeoutMs: 90_000, servers: [{ id: 1, ports: { client: 2182 } }] }
    expect(readInventory(written(encode(text))).ensemble(null)).toMatchObject(expected)
  })
})

test('an inventory accepts the same releases and timeouts as the flags', () => {
  const read = (field: string) => readInventory(written(`ensembles: {prod: {connect: zk1, ${field}}}`)).ensemble(null)
  expect(read('zookeeper: v3.8.4-9316c2a').zookeeper).toBe('3.8.4')
  expect(read('zookeeper: 3.10').zookeeper).toBe('3.10')
  expect(() => read('timeout: 30d')).toThrow('24 days')
})

test.each([
  ['', 'the file is empty'],
  ['ensembles:\n  prod:\n    timeout:\u00a05s\n    connect: zk1\n', 'line 3: a non-breaking space'],
  ['```yaml\nensembles:\n  prod: {connect: zk1}\n```\n', 'line 1: a Markdown code fence'],
])('an inventory pasted as %j is refused with the cause', (text, cause) => {
  expect(() => readInventory(written(text))).toThrow(cause)
})

test('quotes around a member are not part of its address', async () => {
  expect(await readMembershipEntries(written('server.1="zk1:2888:3888"\n'), undefined)).toEqual([
    'server.1=zk1:2888:3888',
  ])
})

test('an empty or padded password is reported without showing or changing it', () => {
  const warnings: string[] = []
  onWarning((text) => warnings.push(text))
  for (const password of ['hunter2', '', 'hunter2 ']) expect(passwordIn(written(`${password}\n`))).toBe(password)
  expect(warnings).toEqual([expect.stringContaining('is empty'), expect.stringContaining('ends with whitespace')])
  expect(warnings.join()).not.toContain('hunter2')
})
