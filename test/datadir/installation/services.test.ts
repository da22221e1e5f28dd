/* Which services run ZooKeeper, for the output of `systemctl show`. test/e2e/hosts/installation.hosts.test.ts has the real systemd. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { parseHostInstallations } from '../../../src/datadir/installation/record.ts'
import { scriptTemplate } from '../../../src/support/script-template.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { shouldTestWith } from '../../helpers/programs/required.ts'

const SCRIPT = '/none/zk/bin/zkServer.sh'
const CONFIG = '/none/conf/zoo.cfg'
const MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain'
const START = `${SCRIPT} start ${CONFIG}`
const AWKS = ['awk', ...(shouldTestWith('busybox') ? ['busybox awk'] : [])]

describe.each(AWKS)('with %s', (awk) => {
  /** DIR stands for a directory that contains `files`. */
  function serviceOf(command: string, properties = '', files: Record<string, string> = {}) {
    const directory = scratchDirectory()
    const located = (text: string): string => text.replaceAll('DIR/', `${directory}/`)
    for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), located(text))
    const start = `ExecStart={ path=${command.split(' ')[0]} ; argv[]=${command} ; ignore_errors=no ; pid=0 }`
    const input = located(`Id=any.service\nType=simple\n${start}\n${properties}\n`)
    const [program, ...args] = awk.split(' ')
    const output = execFileSync(program!, [...args, scriptTemplate('services.awk')], { input, encoding: 'utf8' })
    return parseHostInstallations(output).services[0]
  }
  const wrapped = (script: string, files = {}) =>
    serviceOf('DIR/run start', '', { run: `#!/bin/bash\n${script}\n`, ...files })

  test.each([
    [`${SCRIPT} --config /none/conf start-foreground`, ''],
    [`/bin/sh -c exec ${SCRIPT} start "${CONFIG}" >/dev/null 2>&1`, ''],
    [`/usr/bin/env ZOOCFGDIR=/none/conf ${SCRIPT} start`, ''],
    ['/none/bin/zkServer.sh start', ''],
    [`${SCRIPT} start zoo.cfg`, 'Environment="A=1 2" ZOOCFGDIR=/none/conf'],
    [`${SCRIPT} start \${FILE}`, `Environment=FILE=${CONFIG}`],
    ['/usr/bin/java $ZOOMAIN $FILE', 'Environment=FILE=/old\nEnvironmentFiles=DIR/env (ignore_errors=yes)'],
    ['/none/kafka/bin/zookeeper-server-start.sh -daemon conf/zoo.cfg', 'WorkingDirectory=/none'],
  ])('%s with %j starts the configuration', (command, properties) => {
    const env = `# FILE=/comment\nZOOMAIN=${MAIN}\nFILE="${CONFIG}"\r\n`
    expect(serviceOf(command, properties, { env })).toMatchObject({ isDedicated: true, config: CONFIG, user: '0' })
  })

  test.each([
    ['changes its directory', 'cd /none && bin/zkServer.sh start', '0'],
    ['sources its settings', '. DIR/settings\n$HOME_OF_ZK/bin/zkServer.sh $1', '0'],
    [
      'has a branch for each action',
      `case $1 in\n stop) ${SCRIPT} stop ;;\n start) su - zk -c "${START}" ;;\nesac`,
      undefined,
    ],
    ['calls another wrapper', 'runuser -u zk -- DIR/zookeeper-server start', undefined],
  ])('a wrapper that %s starts the configuration', (_, script, user) => {
    const files = {
      settings: 'HOME_OF_ZK=/none/zk\nZOOCFGDIR=/none/conf\nexport ZOOCFGDIR\n',
      'zookeeper-server': `#!/bin/sh\nexport ZOOCFGDIR=\${ZOOCFGDIR:-/none/conf}\nenv A=1 ${SCRIPT} "$@"\n`,
    }
    expect(wrapped(script, files)).toMatchObject({ isDedicated: true, config: CONFIG, user })
  })

  test.each([
    [0o644, CONFIG],
    [0o600, '/none/zk/conf/zoo.cfg'],
  ])("a sourced file with the mode %i, which is not the service user's, leads to %s", (mode, config) => {
    const settings = join(scratchDirectory(), 'settings')
    writeFileSync(settings, 'export ZOOCFGDIR=/none/conf\n', { mode })
    const run = `#!/bin/sh\n. ${settings}\n${SCRIPT} start\n`
    expect(serviceOf('DIR/run', 'User=nobody', { run })).toMatchObject({ config })
  })

  test.each([
    `${SCRIPT} start $UNSET`,
    '$(dirname $0)/zkServer.sh start',
    `export ZOOCFGDIR=\`cat /where\`\n${SCRIPT} start`,
    `export ZOOCFGDIR=$(cat /where)\n${SCRIPT} start`,
  ])('the configuration of %j is unknown', (script) => {
    expect(wrapped(script)).toMatchObject({ config: undefined })
  })

  test.each([
    ['a broker', `${START}\n/none/bin/kafka-server-start.sh server.properties`],
    ['Solr', `${START}; /none/bin/solr start`],
    ['a second server', `${START}\n${SCRIPT} start /none/other.cfg`],
    ['a container', `docker run zookeeper ${START}`],
    ['an unknown action', `${SCRIPT} $ACTION`],
  ])('a wrapper with %s does not exist for one server', (_, script) => {
    expect(wrapped(script)).toMatchObject({ isDedicated: false })
  })

  test.each([
    ['a job', START, 'Type=oneshot'],
    ['a boot script', START, 'Id=rc-local.service'],
    ['a masked unit', START, 'LoadState=masked'],
    ['a monitor', `${SCRIPT} status`, ''],
    ['an exporter', `/none/zookeeper-exporter ${CONFIG}`, 'Id=zookeeper-exporter.service'],
    ['a broker', '/none/bin/kafka-server-start.sh server.properties', ''],
    ['a program with a directory and a device as arguments', '/none/run /tmp /dev/zero', ''],
  ])('%s is not listed', (_, command, properties) => {
    expect(serviceOf(command, properties)).toBeUndefined()
  })

  test.each([
    ['is transient', START, 'Transient=yes'],
    ['is only named after ZooKeeper', '/none/start', 'Id=zookeeper.service'],
    ['runs a container', '/usr/bin/docker run zookeeper', ''],
  ])('a unit that %s is undecided', (_, command, properties) => {
    expect(serviceOf(command, properties)).toMatchObject({ isDedicated: false })
  })

  test('a privileged command ignores the user of the unit', () => {
    expect(serviceOf(START, 'User=zk')?.user).toBe('zk')
    expect(serviceOf(START, 'User=zk\nExecStartEx={ path=x ; flags=privileged ; pid=0 }')?.user).toBe('0')
  })
})
