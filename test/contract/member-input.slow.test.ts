/* Every offline command that only reads gives the same result through --member as on the member itself. */

import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { type CliResult, leftovers, ROOT, zkopsProcess } from '../helpers/cli/run.ts'
import { damagedCopy, ENTRIES } from '../helpers/damage/catalogue.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'
import { backdate } from '../helpers/fixtures/volumes.ts'
import { ExecMember } from '../helpers/mocks/exec-member.ts'
import { shouldTestWith } from '../helpers/programs/required.ts'
import { sampled } from '../helpers/runner/sample.ts'
import { reservePorts } from '../helpers/servers/ports.ts'

const { commands } = JSON.parse(readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8')) as {
  commands: Record<string, { flags: Record<string, unknown> }>
}
const has = (name: string, flag: string): boolean => flag in commands[name.replaceAll(' ', ':')]!.flags
const NAMES = Object.keys(commands).map((id) => id.replaceAll(':', ' '))
const isOffline = (name: string): boolean => /^(log|snapshot|data|epoch|inspect)\b/.test(name)
const READERS = NAMES.filter((name) => (isOffline(name) || has(name, 'log-dir')) && !has(name, 'dry-run'))

const EXCEPTIONS: Readonly<Record<string, string>> = {
  'backup archive': 'follows a log, so it runs on the member',
  'health forecast': 'samples the running members with --ensemble',
  'znode diff': 'compares with the running ensemble of --ensemble; snapshot diff reads members',
}

/** `@` stands for the member's zoo.cfg, or for nothing with --member. */
const ARGUMENTS: Readonly<Record<string, string>> = {
  'log history': '/ @ --recursive --from-zxid 0x200000020',
  'log session': '--list @',
  'log diff': 'reference @',
  'snapshot diff': 'reference @ --at-a 0x200000010',
  'snapshot cat': '@ /zookeeper/config',
  'snapshot ls': '@ --at 0x100000005',
  'data compare': 'reference @',
  'znode export': '/ --output - --from=@',
}

const member = new ExecMember({ directories: 'dataDir=data\ndataLogDir=datalog', isMinimal: shouldTestWith('busybox') })
for (const name of ['zk', 'reference'])
  cpSync(join(FIXTURES, '3.8.6/ensemble/server.1'), join(member.root, name), { recursive: true })
backdate(member.root)
afterAll(() => member[Symbol.dispose]())

/**
 * Each side names its own input. The doctor says how it learned each fact. It assumes a user and checks the ports only
 * through exec, because the mock member's name is not one of this host.
 */
function comparable({ exitCode, stdout }: CliResult, { config, dataDir, logDir }: ExecMember): object {
  const text = stdout
    .replaceAll('zk1.invalid:', '')
    .replace(/"user": \{[^}]*\}/, '"user"')
    .replace(/"ports": \{\s*"checked".*?"unchecked": .*?\n/s, '"ports"')
    .replace(/"(directory|where|source|a|b|truth|wouldWin|status|exportedAt|time|sha256)": ?"[^"]*"/g, '"$1"')
    .replaceAll(`${dataDir} --config ${config}`, config)
    .replaceAll(` --log-dir ${logDir}/version-2`, '')
    .replaceAll(` --log-dir ${logDir}`, '')
    .replaceAll(` --config ${config}`, '')
    .replaceAll(config, dataDir)
    .replace(/(?<=zkops \w+ \w+ )DIR\b/g, dataDir)
    .replaceAll('--ensemble prod --member 1', dataDir)
    .replaceAll(' --ensemble prod', '')
    .replace(/zkops snapshot verify [^"]*/g, `zkops data ls ${dataDir} --verify`)
    .replaceAll(' --check-files', '')
  return { exitCode, text }
}

async function expectSameResult(remote: ExecMember, name: string, line: string): Promise<void> {
  const words = `${name} ${line}${has(name, 'json') && name !== 'znode export' ? ' --json' : ''}`.split(' ')
  const input = name === 'snapshot shell' ? 'tree /\n' : undefined
  const localWords = words.map((word) => word.replace('@', remote.config))
  const local = await (input === undefined
    ? zkopsInProcess(localWords, remote.root)
    : zkopsProcess(localWords, { cwd: remote.root, input }))
  const result = await remote.run(
    words.filter((word) => !word.endsWith('@')),
    input === undefined ? {} : { input },
  )
  expect(comparable(result, remote), result.stderr).toEqual(comparable(local, remote))
  expect(local.exitCode).not.toBe(2)
  expect(result.stdout + result.stderr).not.toContain('zkops-member-')
  expect(leftovers(remote.tmp)).toEqual([])
}

test('every command that only reads files has --member, or is a listed exception', () => {
  expect(READERS.filter((name) => !has(name, 'member')).sort()).toEqual(Object.keys(EXCEPTIONS).sort())
})

// A recovery also takes over the member's settings and unit, which the tests on separate hosts check.
// They also check backups, which read the member without a copy.
const withMember = READERS.filter((name) => has(name, 'member') && !['recover plan', 'backup create'].includes(name))
const isAlike = (name: string): boolean =>
  /^inspect |^snapshot (?!diff|verify)|^epoch show|^log (dump|tail|session|verify)|^znode/.test(name)

test.each([...withMember.filter((name) => !isAlike(name)), ...sampled(withMember.filter(isAlike), 2)])(
  '%s gives the same result as on the member',
  (name) => expectSameResult(member, name, ARGUMENTS[name] ?? '@'),
)

test.each(sampled(ENTRIES, 2))('$id, $what: the verdicts are those on the member', async (entry) => {
  using damaged = new ExecMember()
  rmSync(damaged.dataDir, { recursive: true })
  const fixture = entry.role === undefined ? '3.8.6/standalone' : '3.8.6/ensemble/server.1'
  const { logDir } = damagedCopy(fixture, entry, damaged.dataDir)
  const rest =
    entry.role === undefined ? 'clientPort=9\n' : readFileSync(damaged.config, 'utf8').replace(/^data.*\n/gm, '')
  writeFileSync(damaged.config, `dataDir=${damaged.dataDir}\ndataLogDir=${logDir}\n${rest}`)
  writeFileSync(damaged.inventory, `${readFileSync(damaged.inventory, 'utf8')}    config: ${damaged.config}\n`)
  backdate(damaged.root)
  const remote = Object.assign(damaged, { logDir })
  for (const name of ['data doctor', 'data ls', 'snapshot show']) await expectSameResult(remote, name, '@')
})

test('config lint finds the files of a stopped member, and reports what it does there', async () => {
  using remote = new ExecMember({ clientPort: (await reservePorts(1))[0]! })
  writeFileSync(remote.config, 'forceSync=no\nsnapcount=5\n', { flag: 'a' })
  writeFileSync(join(remote.config, '../java.env'), 'SERVER_JVMFLAGS=-Dzookeeper.skipACL=yes\n')
  const local = JSON.parse((await zkopsInProcess(['config', 'lint', '--json', remote.config])).stdout)
  const { stdout } = await remote.run(['config', 'lint', '--json'])
  const { findings, ...rest } = JSON.parse(stdout.replaceAll('zk1.invalid:/', '/').replaceAll(' --ensemble prod', ''))
  const isRemote = ({ code }: { code: string }): boolean => /generated|live-not-seen/.test(code)
  expect({ ...rest, findings: findings.filter((one: { code: string }) => !isRemote(one)) }).toEqual(local)
  writeFileSync(join(remote.config, '../.zkops-source'), '/zkops/zoo.cfg\n')
  const generated = JSON.parse((await remote.run(['config', 'lint', '--json'])).stdout).findings
  expect(generated.filter(isRemote)).toMatchObject([{ message: expect.stringContaining('/zkops/zoo.cfg') }, {}])
})

test.each(NAMES.filter((name) => isOffline(name) && has(name, 'dry-run') && !has(name, 'member')))(
  '%s refuses --member',
  async (name) => {
    expect(await zkopsInProcess([...name.split(' '), '--ensemble', 'prod', '--member', '1'])).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('zkops data repair --ensemble prod --member ID'),
    })
  },
)

test.each(withMember.filter((name) => !/^(inspect|znode)/.test(name)))(
  '%s without a path mentions --member',
  async (name) => {
    const leading = { 'log history': ['/a'], 'log session': ['--list'] }[name] ?? []
    expect(await zkopsInProcess([...name.split(' '), ...leading])).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('--ensemble NAME --member ID'),
    })
  },
)
