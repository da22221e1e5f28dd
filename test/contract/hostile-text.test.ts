/*
 * Text that somebody else wrote (configurations, answers, names) takes time and memory by its length, not by its square:
 * each of these took minutes once, or ended in another exception.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { openStore } from '../../src/config/files/open-store.ts'
import { formatConfig } from '../../src/config/format.ts'
import { readYaml } from '../../src/config/inventory/yaml.ts'
import { parseProperties } from '../../src/config/java/properties.ts'
import { parseJvmEnv } from '../../src/config/jvm-env.ts'
import { redactConfigLines } from '../../src/config/shown-lines.ts'
import { runningServer } from '../../src/datadir/running-server.ts'
import { parseAuditLine } from '../../src/formats/audit/line.ts'
import { parseJson } from '../../src/formats/payload/json.ts'
import { adminCommand } from '../../src/net/admin/admin-server.ts'
import { observeMember } from '../../src/net/observe/member.ts'
import { createStyle } from '../../src/render/common/style.ts'
import { fmtText } from '../../src/render/config/fmt.ts'
import { pathGlob } from '../../src/support/path-glob.ts'
import { fakeMember } from '../helpers/mocks/fake-member.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-hostile-'))
afterAll(() => rmSync(folder, { recursive: true }))
const PLAIN = createStyle({ color: false, unicode: false })

test('handles a pathological zoo.cfg', { tags: ['slow'] }, async () => {
  const continued = parseProperties(Buffer.from(`a\\\n${'a\\\n'.repeat(200_000)}b=1`))
  expect(continued.entries).toHaveLength(1)
  const blanks = parseProperties(Buffer.from(`key=a${' '.repeat(100_000)}b\n${'#\n'.repeat(200_000)}`))
  expect(formatConfig(blanks).toString()).toMatch(/^key=a {100000}b\n#\n/)
  writeFileSync(join(folder, 'zoo.cfg'), `a${' '.repeat(100_000)}b\rc\n`)
  expect(await runningServer(folder)).toBeUndefined()
})

test('handles a pathological java.env', () => {
  const { properties } = parseJvmEnv('java.env', `SERVER_JVMFLAGS="-Da=1" ${' #'.repeat(50_000)}\rx`)
  expect([...properties.keys()]).toEqual(['a'])
})

test('diffs a file of 50,000 identical lines', () => {
  const before = Array<string>(50_000).fill('# zookeeper')
  const text = fmtText([{ file: 'zoo.cfg', before, after: [...before, 'tickTime=2000'] }], PLAIN)
  expect(text).toBe('zoo.cfg\n+tickTime=2000\n')
})

test('hides secrets in displayed lines, including very long ones', () => {
  const lines = [
    ['ssl.keyStore.password=hunter2', 'ssl.keyStore.password=(hidden)'],
    ['passwordPath=/x', 'passwordPath=/x'],
    ['SERVER_JVMFLAGS="-Da.superDigest=s:x -Db=1"', 'SERVER_JVMFLAGS="-Da.superDigest=(hidden) -Db=1"'],
    ['# ssl.trustStore.password : hunter2  ', '# ssl.trustStore.password : (hidden)  '],
    ['ssl.quorum.keyStore.password hun\\', 'ssl.quorum.keyStore.password (hidden)\\'],
    ['  ter2', '(hidden)'],
    ['tickTime=2000', 'tickTime=2000'],
    [`password${' '.repeat(100_000)}`, `password${' '.repeat(100_000)}`],
  ] as const
  expect(redactConfigLines(lines.map(([line]) => line))).toEqual(lines.map(([, shown]) => shown))
})

test('parses an inventory with 40,000 fields', { tags: ['slow'] }, () => {
  const fields = Array.from({ length: 40_000 }, (_, i) => `k${i}: 1`).join('\n')
  expect(readYaml(fields)).toMatchObject({ value: { k39999: 1 } })
  expect(readYaml(`${fields}\nk7: 2`)).toMatchObject({ line: 40_001 })
})

test('opens a PEM store with 50,000 BEGIN lines', () => {
  const store = openStore(Buffer.from('-----BEGIN A-----\n'.repeat(50_000)), '')
  expect(store).toMatchObject({ state: 'opened', certificates: [] })
})

test('parses an audit log line with 100,000 carriage returns', () => {
  const line = `session=0x1\toperation=create\tznode=/a${'\r'.repeat(100_000)}b\tresult=success`
  expect(parseAuditLine(line)?.success).toBe(true)
})

test('matches a long path against a pattern with many wildcards', () => {
  expect(pathGlob('/**/a/**/a/**/a*a*a*b')(`/${'a/'.repeat(4000)}a`)).toBe(false)
})

test('rejects JSON that indentation would make a thousand times longer', () => {
  const nested = `${'['.repeat(400)}${'0,'.repeat(500_000)}0${']'.repeat(400)}`
  expect(parseJson(nested)).toBeNull()
  expect(parseJson('[[1,2],[3]]')).toEqual({ value: [[1, 2], [3]] })
})

test('rejects large malformed AdminServer responses', async () => {
  for (const body of [`${'1'.repeat(400_000)}.`, `"${'\\"'.repeat(200_000)}`]) {
    const page = `HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`
    await using admin = await fakeMember({ kind: 'pages', pages: { 'GET /commands/ruok HTTP/1.1': page } })
    const place = { host: '127.0.0.1', port: admin.port }
    await expect(adminCommand(place, 'ruok', { timeoutMs: 5000 })).rejects.toMatchObject({ code: 'server.answer' })
  }
})

test('an invalid response from a member does not throw', async () => {
  const srvr = 'Zookeeper version: 3.9.5-x, built on 2025\nZxid: 0x1\nMode: constructor\nNode count: 5\n'
  await using odd = await fakeMember({ kind: 'words', words: { srvr, mntr: '', conf: '' } })
  const place = { id: 1, host: '127.0.0.1', clientPort: odd.port, securePort: null, admin: null, role: null }
  const { answer, failures } = await observeMember(place, { timeoutMs: 2000, tls: null })
  expect(answer === null ? failures.length : 1).toBeGreaterThan(0)
})
