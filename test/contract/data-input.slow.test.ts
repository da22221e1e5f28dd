/* Every command with a data input, against every kind of input. Commands with the same need must agree. */
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { BIN, type CliResult, ROOT, run, zkops } from '../helpers/cli/run.ts'
import { FIXTURES, FULL } from '../helpers/fixtures/fixtures.ts'
import { backdate } from '../helpers/fixtures/volumes.ts'
import { UNPRIVILEGED } from '../helpers/oracles/server-start.ts'

const MEMBER = join(FIXTURES, '3.8.6/ensemble/server.1')
const LAST = '0x20000002c'
const PLAN = '--output out --dry-run --json'
const APPLICATIONS = 'clickhouse elections hbase hdfs kafka locks patroni pulsar queues services solr yarn'.split(' ')

/** `@` stands for the input. The text must be in the output for every form of the same data. */
type Case = readonly [line: string, text: string]

const READERS: readonly Case[] = [
  ['log dump @', LAST],
  ['log tail @', LAST],
  ['log verify @ --json', '"clean"'],
  ['log stat @ --json', LAST],
  ['log history / @ --recursive', '0x2000000'],
  ['log session --list @', '0x1'],
  ['log diff @ reference --json', '"identical"'],
  [`log chop @ --to-zxid 0x200000020 ${PLAN}`, LAST],
  [`log salvage @ ${PLAN}`, '"refused": null'],
  [`log patch @ --from reference ${PLAN}`, '"refused": null'],
  ...['show', 'stat', 'ls', 'tree', 'du', 'lint'].map((name): Case => [`snapshot ${name} @ --json`, LAST]),
  ['snapshot cat @ /zookeeper/config --json', LAST],
  ['snapshot find @', '/zookeeper/quota'],
  ['snapshot dump @ --kind digest', LAST],
  ['snapshot shell @', ''],
  ['snapshot verify @ --json', '"valid"'],
  ['snapshot diff @ reference --json', '"changed": 0'],
  [`snapshot build @ ${PLAN}`, `snapshot.${LAST.slice(2)}`],
  [`snapshot convert @ ${PLAN}`, `snapshot.${LAST.slice(2)}`],
  ...['', ...APPLICATIONS].map((name): Case => [`inspect ${name} @ --json`, LAST]),
  ['znode export / --from @ --output -', LAST],
  ['znode diff @ reference --json', '"changed": 0'],
  [`config generate --profile small --server 1=a 2=b 3=c --from-data @ --explain --output out --dry-run`, LAST],
]
const SERVER_COMMANDS: readonly Case[] = [
  ['data doctor @ --json', LAST],
  ['data ls @ --json', LAST],
  ['data compare @ reference --json', '"identical"'],
  ['data repair @ --dry-run --json', LAST],
  ['data purge @ --keep 3 --dry-run --json', '"refused": null'],
  ['data seed @ --dry-run --json', 'vol/data'],
  ['data undo --list @ --json', 'vol/data'],
  ['epoch show @ --json', LAST],
  ['epoch check @ --json', LAST],
  ['epoch repair @ --dry-run --json', '"refused": null'],
  ['health forecast @ --json', '"zxid"'],
  ['recover plan @ --server 11=zk11 --output out --json', LAST],
  [`recover apply @ --server 11=zk11 ${PLAN}`, LAST],
  ['backup create @ --repo second --json', LAST],
]
const ALL = [...READERS, ...SERVER_COMMANDS]
/** These need a server, run until they are stopped, or do not read the directory. */
const NOT_RUN = ['znode restore', 'backup archive', 'data init', 'config joiner']

const DIRECTORIES = ['vol', 'vol/data', 'vol/data/version-2', 'vol/datalog', 'conf/zoo.cfg', 'conf']
const root = mkdtempSync(join(tmpdir(), 'zkops-input-'))
const wordsOf = (line: string, input: string): string[] => line.replace('@', input).split(/ +/)
const command = (line: string, input: string): Promise<CliResult> => zkopsInProcess(wordsOf(line, input), root)

beforeAll(async () => {
  for (const name of ['vol', 'reference', 'members/1', 'members/2', 'locked']) {
    for (const half of ['data', 'datalog']) cpSync(join(MEMBER, half), join(root, name, half), { recursive: true })
  }
  mkdirSync(join(root, 'conf'))
  const servers = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888\n`).join('')
  const settings = `tickTime=2000\ninitLimit=10\nsyncLimit=5\nclientPort=1\n${servers}`
  writeFileSync(join(root, 'conf/zoo.cfg'), `dataDir=${root}/vol/data\ndataLogDir=${root}/vol/datalog\n${settings}`)
  backdate(root)
  // The repository is inside the volume, where the search for the data must skip it.
  expect(await command('backup create @ --repo vol/repo', 'reference')).toMatchObject({ exitCode: 0 })
  for (const name of ['logs/log.300000001.0.gz', 'snapshots/snapshot.300000001.0.gz']) {
    writeFileSync(join(root, 'vol/repo/timelines/1', name), 'no manifest lists this object')
  }
})
afterAll(() => rmSync(root, { recursive: true }))

test('the cases cover every command that takes a log directory', () => {
  const { commands } = JSON.parse(readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8'))
  const names = Object.keys(commands).filter((id) => 'log-dir' in commands[id].flags)
  const lines = [...ALL.map(([line]) => line), ...NOT_RUN].map((line) => `${line} `)
  expect(names.filter((id) => !lines.some((line) => line.startsWith(`${id.replaceAll(':', ' ')} `)))).toEqual([])
})

describe.each(ALL)('%s', (line, text) => {
  const isReader = READERS.some(([one]) => one === line)
  test(`reads every form of a server's directories, and ${isReader ? 'reads' : 'refuses'} a repository`, async () => {
    const { exitCode, stderr } = await command(line, 'vol/data')
    expect([0, 1, 5], stderr).toContain(exitCode)
    // Outside the full tier, the commands take turns with the forms.
    const turn = ALL.findIndex(([one]) => one === line)
    const forms = DIRECTORIES.filter((_, i) => FULL || (i + turn) % 3 === 0)
    for (const input of [...forms, ...(isReader ? ['vol/repo', 'vol/repo@timeline-1'] : [])]) {
      expect(await command(line, input), input).toMatchObject({ exitCode, stdout: expect.stringContaining(text) })
    }
    for (const input of isReader ? [] : ['vol/repo', 'vol/repo/timelines/1/logs']) {
      const refused = { exitCode: 3, stdout: expect.stringContaining('"input.repository"') }
      expect(await command(line, input), input).toMatchObject(refused)
    }
  })

  test('rejects a missing path and a path with several servers', async () => {
    expect(await command(line, 'absent')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('absent does not exist'),
    })
    const { exitCode, stdout, stderr } = await command(line, 'members')
    expect(exitCode).not.toBe(0)
    expect(stdout + stderr).toContain('members contains 2 data directories')
  })
})

test.each([
  ['locked', 'locked', 0],
  ['locked/data', 'locked/data', 0],
  ['locked/data', 'locked', 0o400],
  ['locked/datalog', 'locked/data', 0],
  ['locked/datalog', 'locked', 0],
])('with %s unreadable, every command reports that for %s (mode %i)', async (directory, input, mode) => {
  // snapshot verify reads no logs, and the log commands need no snapshots.
  const skipped = directory === 'locked/datalog' ? /^snapshot verify/ : mode > 0 ? /^log / : /^$/
  const lines = ALL.map(([line]) => line).filter((line) => !skipped.test(line))
  const script = `import { writeSync } from 'node:fs'
    import { main } from ${JSON.stringify(join(ROOT, 'dist/zkops.cjs'))}
    process.setMaxListeners(0)
    for (const args of ${JSON.stringify(lines.map((line) => wordsOf(line, input)))}) {
      await main(args, ${JSON.stringify(ROOT)})
      writeSync(2, 'exit ' + process.exitCode + '\\0')
      process.exitCode = 0
    }`
  const [program, ...args] = [...UNPRIVILEGED, process.execPath, '--input-type=module', '--eval', script]
  chmodSync(join(root, directory), mode)
  const { stderr } = await run(program!, args, { cwd: root }).finally(() => chmodSync(join(root, directory), 0o755))
  const reports = stderr.split('\0')
  const wrong = lines.flatMap((line, i) =>
    /permission denied.*exit 3$/s.test(reports[i] ?? '') ? [] : [[line, reports[i]]],
  )
  expect(wrong).toEqual([])
})

test.each(['lint', 'fmt'])('config %s reports a directory that it cannot enter', async (name) => {
  const [program, ...args] = [...UNPRIVILEGED, process.execPath, BIN, 'config', name, 'locked']
  chmodSync(join(root, 'locked'), 0)
  const result = await run(program!, args, { cwd: root }).finally(() => chmodSync(join(root, 'locked'), 0o755))
  expect(result.exitCode).not.toBe(0)
  expect(result.stdout + result.stderr).toContain('permission denied')
})

test('a missing log names the dataLogDir that has it', async () => {
  const { exitCode, stderr } = await zkops(['log', 'dump', 'version-2/log.100000001'], { cwd: join(root, 'vol/data') })
  expect(exitCode).toBe(3)
  expect(stderr).toMatch(/dataLogDir\. Pass \S*datalog\/version-2\/log\.100000001\./)
})

test('a directory with only the configuration of a server without data gets no forecast', async () => {
  for (const dataDir of [join(root, 'new'), '/var/empty/zookeeper']) {
    mkdirSync(join(root, 'new'), { recursive: true })
    writeFileSync(join(root, 'new/zoo.cfg'), `dataDir=${dataDir}\n`)
    expect(await command('health forecast @', 'new')).toMatchObject({ exitCode: 3, stdout: '' })
  }
})

test("a member's emptied volume is not resolved to another member's dataDir", async () => {
  cpSync(join(root, 'conf'), join(root, 'emptied'), { recursive: true })
  writeFileSync(join(root, 'emptied/myid'), '2\n')
  const { stdout } = await command('data doctor @ --json', 'emptied')
  expect(JSON.parse(stdout).evidence.dataDir.value).toBe('emptied')
})

describe('--at means the same on files and on their backup', () => {
  async function both(line: string, env?: Record<string, string>): Promise<CliResult> {
    const open = (input: string): Promise<CliResult> => zkops(wordsOf(line, input), { cwd: root, ...(env && { env }) })
    const [files, backup] = [await open('vol'), await open('vol/repo')]
    const summary = ({ exitCode, stdout, stderr }: CliResult): unknown => {
      const { zxid, error, refused, plan } = JSON.parse(stdout)
      const warnings = stderr.split('\n').filter((one) => /^warning: /.test(one))
      // A hint can repeat the command line, which names the input.
      const failure = JSON.stringify(error)?.replaceAll('vol/repo', 'vol')
      return { exitCode, zxid, failure, refused, warnings, point: plan?.base.moment, lost: plan?.loses.lastZxid }
    }
    expect(summary(backup)).toEqual(summary(files))
    return files
  }
  const times = async (): Promise<number[]> =>
    (await command('log dump @ --format jsonl', 'vol')).stdout
      .trim()
      .split('\n')
      .map((one) => Date.parse(JSON.parse(one).time))

  test('digits that match no zxid are a Unix time inside the logs', async () => {
    const seconds = Math.floor((await times()).at(-1)! / 1000)
    expect((await both(`snapshot show @ --at ${seconds} --json`)).stderr).toContain('read as a Unix time')
  })

  test('the second in which the logs begin is also read as a Unix time', async () => {
    const seconds = Math.floor((await times())[0]! / 1000)
    expect((await both(`snapshot show @ --at ${seconds} --json`)).stderr).toContain('read as a Unix time')
  })

  test.each(['200000020', '8589934624', '0x200000020'])('%s', (at) => both(`snapshot show @ --at ${at} --json`))

  test('snapshot build reports the transactions after --at as lost', async () => {
    const { stdout } = await both(`snapshot build @ --at 0x200000020 ${PLAN}`)
    expect(JSON.parse(stdout).plan.loses.lastZxid).toBe(LAST)
  })

  test('a time whose zone decides the point is a usage error', async () => {
    const local = new Date((await times()).at(-5)! + 8 * 3_600_000).toISOString().replace('Z', '')
    const env = { TZ: 'Asia/Shanghai' }
    for (const line of [`snapshot show @ --at ${local} --json`, `snapshot build @ --at ${local} ${PLAN}`]) {
      expect(await both(line, env)).toMatchObject({ exitCode: 2, stdout: expect.stringContaining('ambiguous-time') })
    }
  })
})
