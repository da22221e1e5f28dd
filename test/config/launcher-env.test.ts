// biome-ignore-all lint/suspicious/noTemplateCurlyInString: These strings are shell code.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { readLauncherEnv } from '../../src/config/files/launcher-env.ts'
import { flagAssignment, isFlagKnown, type JvmEnv, parseJvmEnv, parseJvmFlags } from '../../src/config/jvm-env.ts'

const GIB = 2 ** 30
const parse = (text: string): JvmEnv => parseJvmEnv('java.env', text)

function read(files: Readonly<Record<string, string>>): JvmEnv | null {
  const root = mkdtempSync(join(tmpdir(), 'zkops-launcher-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const conf = join(root, 'zookeeper/conf')
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(conf, name)), { recursive: true })
    writeFileSync(join(conf, name), text)
  }
  return readLauncherEnv(conf)
}

test.each([
  'export ZK_SERVER_HEAP="4096"',
  ': "${ZK_SERVER_HEAP:=4096}"',
  'HEAP=4g\nSERVER_JVMFLAGS="-Xmx${HEAP}"',
  'JVMFLAGS=-Xmx4g; SERVER_JVMFLAGS=-Xmx1g',
  'export "JVMFLAGS=-XX:MaxHeapSize=4G"',
  'JVMFLAGS="-Xmx${HEAP:-4g} -Xloggc:$LOGS/gc-$(date +%F).log --add-opens java.base/java.lang=ALL-UNNAMED"',
  'JVMFLAGS=-Xmx4g\n(JVMFLAGS=-Xmx1g)\ncat <<EOF\nJVMFLAGS=-Xmx2g\nEOF\nreturn\nJVMFLAGS=-Xmx3g',
  'export JAVA_TOOL_OPTIONS=-Xmx4g',
])('finds the heap in %j', (text) => {
  expect(parse(text)).toMatchObject({ heapBytes: 4 * GIB, unknown: [], fatal: [], ignored: [] })
})

test.each([
  'JAVA_OPTS="-Xmx4g"',
  'SERVER_JVMFLAGS="-Xmx4g"\nSERVER_JVMFLAGS="-Da=1"',
  '-Xmx4g',
  'JVMFLAGS=-Xms4g -Xmx4g',
  'export JVMFLAGS=-Da=1 -Xmx4g',
  'JVMFLAGS = "-Xmx4g"',
  '\uFEFFJVMFLAGS="-Xmx4g"',
  'JVMFLAGS="-Xmx4g',
  'JVMFLAGS="-Da=true"\r\n',
])('reports the ineffective flags of %j', (text) => {
  expect(parse(text)).toMatchObject({ heapBytes: null, fatal: [], ignored: [{ line: 1 }] })
})

test.each([
  ['SERVER_JVMFLAGS="-Xms4g -Xmx4g"\r\n', 'carriage return'],
  ['JVMFLAGS="-Xmx4g $JVMFLAGS"\r\n', 'carriage return'],
  ['ZK_SERVER_HEAP=4g\nJVMFLAGS=-Xmx4g', '-Xmx4gm'],
  ['JVMFLAGS=-Xmx1.5g', 'invalid size'],
  ['JVMFLAGS=-Xmx4096', '4096 bytes'],
  ['JVMFLAGS="-Xms2g -Xmx1g"', 'exceeds'],
  ['JVMFLAGS="Xmx1g"', 'main class'],
])('Java does not start with %j', (text, cause) => {
  expect(parse(text).fatal).toMatchObject([{ line: 1, message: expect.stringContaining(cause) }])
})

test.each([
  'JVMFLAGS="-Xmx$(heap)"',
  'ZK_SERVER_HEAP=$((RAM / 2))',
  'JVMFLAGS="$SITE_FLAGS"',
  '. /etc/site.sh',
  'JVMFLAGS=-Xmx1g\nif big; then JVMFLAGS=-Xmx4g; fi',
  '[ -f x ] || return\nJVMFLAGS=-Xmx4g',
  `A=-Da\n${'A="$A $A"\n'.repeat(64)}JVMFLAGS=$A`,
])('does not guess a heap that it cannot evaluate (%#)', (text) => {
  const env = parse(text)
  expect(env).toMatchObject({ heapBytes: null, fatal: [] })
  expect(isFlagKnown(env, '-Xmx')).toBe(false)
})

test('a conditional flag leaves the others known', () => {
  const env = parse('JVMFLAGS=-Xmx4g\n[ -f x ] && JVMFLAGS="$JVMFLAGS -Da=1"')
  expect([env.heapBytes, isFlagKnown(env, '-Da='), isFlagKnown(env, '-Db=')]).toEqual([4 * GIB, false, true])
})

test('zookeeper-env.sh is sourced before java.env', () => {
  const env = read({ 'zookeeper-env.sh': 'JVMFLAGS="-Xmx1g -Da=1"', 'java.env': 'JVMFLAGS+=" -Xmx4g"' })!
  expect(env.heapBytes).toBe(4 * GIB)
  expect(env.properties.get('a')?.file).toMatch(/zookeeper-env\.sh$/)
  expect(read({})).toBeNull()
})

test('Debian passes JAVA_OPTS and does not read java.env', () => {
  const env = read({
    environment: 'ZOOCFGDIR=/etc/zookeeper/conf\nJAVA_OPTS="-Xmx4g"',
    '../../default/zookeeper': 'JAVA_OPTS="$JAVA_OPTS -Xms1g"',
    'java.env': 'JVMFLAGS=-Xmx2g',
  })
  expect(env).toMatchObject({
    heapBytes: 4 * GIB,
    startHeapBytes: GIB,
    ignored: [{ file: expect.stringMatching(/java\.env$/) }],
  })
  expect(flagAssignment(env, '-Da=1')).toBe('JAVA_OPTS="$JAVA_OPTS -Da=1"; SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Da=1"')
})

test('random assignments give the same flags as bash', { tags: ['slow'] }, async () => {
  const name = fc.constantFrom('SERVER_JVMFLAGS', 'JVMFLAGS', 'JAVA_OPTS')
  const flag = fc.constantFrom('-Xmx1g', '-Xmx2g', '-Da=1', '-Da=2', '-Db=x#y', '-Dc=\\$', '-server', '\\\n')
  const reference = name.chain((one) => fc.constantFrom(`$${one}`, `\${${one}:--Dd=1}`, `\${${one}+-De=1}`))
  const assignment = fc
    .tuple(fc.constantFrom('', 'export '), name, fc.constantFrom('=', '+='), fc.constantFrom('"', '"', "'"))
    .chain(([lead, one, operator, quote]) =>
      fc
        .array(fc.oneof(flag, reference), { maxLength: 4 })
        .map((words) => `${lead}${one}${operator}${quote}${words.join(' ')}${quote}`),
    )
  const statement = fc.oneof(
    assignment,
    assignment,
    name.map((one) => `unset ${one}`),
  )
  const line = fc.tuple(statement, fc.constantFrom('\n', '; ', ' # -Dz=1\n')).map((parts) => parts.join(''))
  const scripts = (await fc.sample(fc.array(line, { maxLength: 6 }), { seed: 1, numRuns: 200 })).map((lines) =>
    lines.join(''),
  )
  const input = scripts.map(
    (text) => `unset SERVER_JVMFLAGS JVMFLAGS JAVA_OPTS\n${text}echo $SERVER_JVMFLAGS $JVMFLAGS\n`,
  )
  const printed = execFileSync('bash', { input: input.join(''), encoding: 'utf8' }).split('\n')
  const summary = (env: JvmEnv): unknown => [
    env.heapBytes,
    env.others,
    [...env.properties].map(([key, { value }]) => [key, value]),
  ]
  for (const [i, text] of scripts.entries()) {
    expect(summary(parse(text)), text).toEqual(summary(parseJvmFlags('bash', printed[i]!.split(' '))))
  }
})

test('malformed shell text never throws', { tags: ['slow'] }, async () => {
  const unit = fc.constantFrom(...'"\'`$(){}\\\n\r ;&|<#', 'JVMFLAGS=', '${A:-', 'if ', 'export ', '-Xmx')
  await fc.assert(
    fc.property(fc.string({ unit, maxLength: 40, size: 'max' }), (text) => parse(text).heapBytes === null),
    { seed: 1, numRuns: 1000 },
  )
  for (const open of ['${A:-', '$(', '"${A:-', '$(('])
    expect(parse(`JVMFLAGS=${open.repeat(5000)}${'}'.repeat(5000)}`).heapBytes).toBeNull()
})
