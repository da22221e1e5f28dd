import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { serviceUnitsOf } from '../../../src/config/launcher/service-unit.ts'
import { run } from '../../helpers/cli/run.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { shouldTestWith } from '../../helpers/programs/required.ts'
import { SEED } from '../../helpers/runner/sample.ts'

const FILE = '/etc/systemd/system/zookeeper.service'
const SCRIPT = '/opt/zk/bin/zkServer.sh'
const CONFIG = '/srv/conf/zoo.cfg'
const ENVIRONMENT = { '/env': 'NAME=conf\nZOOCFGDIR=/srv/$NAME\nZOOCFG="$ZOOCFGDIR/zoo.cfg"', '/secret': undefined }

function unitsOf(units: Record<string, string | undefined>) {
  const files = { ...ENVIRONMENT, ...units }
  return serviceUnitsOf(Object.keys(files), (path) => (path in files ? files[path] : ''))
}

/** Each selects CONFIG. */
const COMMANDS = [
  [`ExecStart=${SCRIPT} start-foreground ${CONFIG}`],
  [`ExecStart=-${SCRIPT} --config /srv/conf start`],
  [`ExecStart=/bin/sh -c 'exec ${SCRIPT} start "${CONFIG}"'`],
  [`ExecStart=/usr/bin/env ZOOCFGDIR=/srv/conf ${SCRIPT} start`],
  ['ExecStart=/srv/bin/zkServer.sh start'],
  ['Environment=A=1 "ZOOCFGDIR=/srv/conf/"', `ExecStart=${SCRIPT} start zoo.cfg`],
  [`Environment=ZOOCFG=${CONFIG}`, `ExecStart=${SCRIPT} start \${ZOOCFG}`],
  ['Environment=ZOOCFG=/old.cfg', 'EnvironmentFile=-/env', 'ExecStart=/usr/bin/java $OPTIONS $ZOOMAIN $ZOOCFG'],
  ['WorkingDirectory=/srv', 'ExecStart=/opt/kafka/bin/zookeeper-server-start.sh -daemon conf/zoo.cfg'],
  [`ExecStart=/usr/bin/java -Dlog=/log4j.properties org.apache.zookeeper.server.quorum.QuorumPeerMain ${CONFIG}`],
]

/** Units that mean the same in different spellings, after settings that they override. */
const spelledUnit = fc
  .record({
    lines: fc.constantFrom(...COMMANDS),
    user: fc.constantFrom('daemon', 'svc-zk', '1001', ''),
    spaces: fc.array(fc.constantFrom(' ', '\t ', ' \\\n  ', '\\\n# User=comment\n'), { minLength: 1 }),
    equals: fc.constantFrom('=', ' = '),
    newline: fc.constantFrom('\n', '\r\n', '\n  '),
  })
  .map(({ lines, user, spaces, equals, newline }) => {
    const settings = ['User=old', 'ExecStart=/bin/old /old.cfg', 'ExecStart=', `User=${user}`, ...lines].map((line) =>
      line.replace(/ /g, (_, at) => spaces[at % spaces.length]!).replace('=', equals),
    )
    const text = ['[Service]', ...settings, ';User=comment', '[X-Other]', 'User=other', ''].join('\n')
    return { user: user || '0', text: text.replaceAll('\n', newline) }
  })

test('every spelling of a unit gives its user and configuration', () => {
  const property = fc.property(spelledUnit, fc.constantFrom(FILE, '/any.service'), ({ user, text }, file) => {
    expect(unitsOf({ [file]: text })).toEqual([{ file, user, config: CONFIG }])
  })
  fc.assert(property, { seed: SEED, numRuns: 200 })
})

test('a damaged unit is never dropped, and gives no unresolved path', () => {
  const noise = fc.string({ unit: fc.constantFrom(...'\\\n"\'$%{}[]=#; a/') })
  const property = fc.property(spelledUnit, fc.nat(300), noise, ({ text }, at, inserted) => {
    const units = unitsOf({ [FILE]: text.slice(0, at) + inserted + text.slice(at + 1) })
    expect(units).toHaveLength(1)
    expect(units[0]!.config ?? '/').toMatch(/^\/[^$%]*$/)
  })
  fc.assert(property, { seed: SEED, numRuns: 200 })
})

test.runIf(shouldTestWith('systemd-analyze'))('systemd reads the same user', { tags: ['slow'] }, async () => {
  const file = join(scratchDirectory(), 'sample.service')
  for (const { text } of fc.sample(spelledUnit, { seed: SEED, numRuns: 8 })) {
    writeFileSync(file, text)
    const { stdout } = await run('systemd-analyze', ['verify', file], { env: { SYSTEMD_LOG_LEVEL: 'debug' } })
    expect(stdout).toContain('Command Line:')
    expect(unitsOf({ [FILE]: text })[0]!.user, text).toBe(/^\s*User: (.*)/m.exec(stdout)?.[1] ?? '0')
  }
})

test.each([
  ['User=zk\nExecStart=/usr/local/bin/start', 'zk', undefined],
  [`User=zk\nExecStart=${SCRIPT} start $UNSET`, 'zk', undefined],
  [`User=zk\nExecStart=${SCRIPT} start /etc/%i/zoo.cfg`, 'zk', undefined],
  [`User=zk\nEnvironmentFile=/secret\nExecStart=${SCRIPT} start`, 'zk', undefined],
  [`User=zk\nExecStart=/bin/sh -c '. /env; ${SCRIPT} start'`, 'zk', undefined],
  [`User=zk\nExecStart=+${SCRIPT} start ${CONFIG}`, '0', CONFIG],
  [`ExecStart=/sbin/runuser -u zk ${SCRIPT} start ${CONFIG}`, undefined, CONFIG],
  ['User=deploy\nExecStart=/usr/bin/docker run zookeeper', undefined, undefined],
])('%j has the user %s and the configuration %s', (lines, user, config) => {
  expect(unitsOf({ [FILE]: `[Service]\n${lines}` })).toEqual([{ file: FILE, user, config }])
})

test('drop-ins apply by name, and overridden, masked and unrelated units do not count', () => {
  const unit = `[Service]\nUser=first\nExecStart=${SCRIPT} start ${CONFIG}`
  const files = {
    [FILE]: unit,
    [`${FILE}.d/2.conf`]: '[Service]\nUser=last',
    '/lib/zookeeper.service.d/1.conf': '[Service]\nUser=second',
    '/lib/zookeeper.service': unit,
    '/etc/zk.service': '',
    '/lib/zk.service': unit,
    '/etc/zkops-purge.service': unit.replace(SCRIPT, '/usr/bin/env zkops'),
    '/etc/zookeeper-exporter.service': '[Service]\nUser=other\nExecStart=/usr/bin/zookeeper-exporter',
  }
  expect(unitsOf(files)).toEqual([{ file: FILE, user: 'last', config: CONFIG }])
  expect(unitsOf({ ...files, [`${FILE}.d/2.conf`]: undefined })).toEqual([{ file: FILE }])
})
