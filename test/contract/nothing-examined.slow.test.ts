/*
 * No command exits with 0 after examining nothing. Every command of the manifest gets empty and wrong input, through each
 * argument and flag that selects its input. The listeners are mocks, and no other address is contacted.
 */
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer, type Server, Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { ExitCode } from '../../src/cli/exit-codes.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { ROOT } from '../helpers/cli/run.ts'
import { writeMember, writes, zxid } from '../helpers/commands/backup.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { reservePorts } from '../helpers/servers/ports.ts'

interface Command {
  readonly args: Readonly<Record<string, { readonly required?: boolean }>>
  readonly flags: Readonly<Record<string, { readonly required?: boolean }>>
}

const COMMANDS: Readonly<Record<string, Command>> = JSON.parse(
  readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8'),
).commands

/** The commands that are not run. */
const EXEMPT: Readonly<Record<string, string>> = {
  'backup:archive': 'a service that waits for files, and runs until it is stopped',
  completion: 'prints a script',
  'config:detect': 'describes this machine',
  'config:profiles': 'prints built-in profiles',
  'config:templates': 'prints or copies built-in templates',
  'data:init': 'creates a directory, which must be empty',
  demo: 'creates its own data',
  explain: 'prints the catalogue',
  help: 'prints the manual',
  'sandbox:install': 'downloads a release',
  'sandbox:ls': 'an empty list is the answer',
  'sandbox:up': 'creates an ensemble',
  'sandbox:versions': 'prints the release table',
  schema: 'prints built-in schemas',
}

const EMPTY_LOG = 'a server can leave an empty log, and the command reports that it is empty'
const JOURNALS = 'reads the journals on this machine, and contacts no server'

/** The cases that exit with 0, as a command and a pattern for the rest of its command line. */
const EXCEPTIONS: readonly (readonly [id: string, input: RegExp, why: string])[] = [
  ['backup:expire', /empty-repository/, 'its job may run before the first backup'],
  ['backup:ls', /empty-repository/, 'an empty list is the answer, and it says that no point is restorable'],
  ['config:explain', /^$/, 'lists the known keys'],
  ['config:generate', /^--dry-run --profile small/, 'needs no input'],
  ['health:forecast', /empty-data/, 'the disk of a new server is examined, and the rest is listed as not forecast'],
  ['log:diff', /log\.1/, EMPTY_LOG],
  ['log:dump', /log\.1/, EMPTY_LOG],
  ['log:history', /log\.1/, EMPTY_LOG],
  ['log:session', /log\.1/, EMPTY_LOG],
  ['log:stat', /log\.1/, EMPTY_LOG],
  ['log:tail', /log\.1/, EMPTY_LOG],
  ['reconfig:abort', /--connect/, JOURNALS],
  ['reconfig:status', /--connect/, JOURNALS],
  ['roll:abort', /--connect/, JOURNALS],
  ['roll:resume', /--connect/, JOURNALS],
  ['roll:status', /--connect/, JOURNALS],
  ['snapshot:salvage', /^member.* --from /, 'the snapshot was examined and is intact, so no older one is needed'],
]

const FILES: Readonly<Record<string, string | Buffer>> = {
  'empty-file': '',
  'text-file': 'Dear reader,\nthis is a letter.\n',
  'binary-file': Buffer.from(Array.from({ length: 600 }, (_, i) => (i * 151) % 256)),
  'empty-config/zoo.cfg': '',
  'other-directory/notes.txt': 'This is a note.\n',
}
const DIRECTORIES = ['empty-directory', 'empty-data/version-2']
const PATHS = [...Object.keys(FILES), ...DIRECTORIES, 'empty-repository'].map((path) => path.split('/')[0]!)

/** Empty files with the names that servers use, for the topics that read single files. */
const NAMED_FILES: Readonly<Record<string, string>> = { log: 'files/log.1', snapshot: 'files/snapshot.1' }

const PATH_ARGUMENTS = /^(directory|dir|places?|paths|files?|configs?|first|second|subject|a|b)$/
const PATH_FLAGS = ['config', 'repo', 'from', 'inventory', 'from-data', 'from-logs']
const SAMPLES: Readonly<Record<string, readonly string[]>> = {
  config: ['empty-file', 'empty-directory'],
  inventory: ['empty-file'],
  repo: ['empty-directory', 'empty-repository'],
}
/** Required path arguments, for the cases in which another input is wrong. */
const VALID_PATHS: Readonly<Record<string, string>> = {
  'config:diff': 'valid.cfg',
  'snapshot:salvage': 'member/version-2/snapshot.100000000',
  'znode:diff': 'live',
  'znode:import': 'valid.jsonl',
}
/** Valid values for the arguments and flags that select no input. */
const VALUES: Readonly<Record<string, string>> = {
  ...{ znode: '/app', data: 'value', acl: 'world:anyone:r', name: 'none', session: '0x1', voters: '3' },
  ...{ id: '4', role: 'observer', server: '4=127.0.0.1:2888:3888', spec: '127.0.0.1:2888:3888' },
  ...{ with: '5=127.0.0.1:2889:3889', to: '3.9', for: '1h', why: 'test' },
  ...{ output: 'output', 'to-zxid': '0x1', from: 'member', source: '/app', target: '/copy' },
}
/** Further arguments without which a command does not reach its input, or does not end. */
const EXTRA: Readonly<Record<string, string>> = {
  'backup:create': '--repo new-repository',
  'backup:expire': '--keep-for 7d',
  'backup:restore': '--output output',
  'config:generate': '--profile small --server 1=127.0.0.1 --output output',
  'data:purge': '--keep 3',
  'ensemble:pipeline': '--interval 100ms',
  'ensemble:top': '--count 1',
  'recover:apply': '--server 1=127.0.0.1 --output output',
  'recover:plan': '--server 1=127.0.0.1 --output output',
}
/** The same for the cases without a path argument. */
const INSTEAD_OF_PATH: Readonly<Record<string, string>> = {
  'config:diff': '--live 1',
  'health:forecast': '--interval 100ms',
  'reconfig:apply': '--servers server.1=127.0.0.1:2888:3888',
  'roll:config': '--set tickTime=3000',
}

const stage = mkdtempSync(join(tmpdir(), 'zkops-nothing-'))
const template = join(stage, 'template')
const listeners: Server[] = []
const ports = { closed: 0, http: 0, closing: 0 }

async function listen(answer: (socket: Socket) => void): Promise<number> {
  const server = createServer((socket) => answer(socket.on('error', () => {}).resume())).listen(0, '127.0.0.1')
  listeners.push(server)
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

/** Commands also try default ports, such as that of the AdminServer. Those connections go to the closed port. */
function confineConnections(): void {
  const { connect } = Socket.prototype
  vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, ...args: unknown[]) {
    const [first] = args.flat() as [{ port?: number | string }]
    const port = Object.values(ports).find((own) => own === Number(first.port ?? first)) ?? ports.closed
    const callback = args.flat().find((arg) => typeof arg === 'function')
    return Reflect.apply(connect, this, [{ host: '127.0.0.1', port }, callback])
  })
}

beforeAll(async () => {
  for (const directory of DIRECTORIES) mkdirSync(join(template, directory), { recursive: true })
  for (const [name, content] of [
    ...Object.entries(FILES),
    ...Object.values(NAMED_FILES).map((name) => [name, ''] as const),
  ]) {
    mkdirSync(dirname(join(template, name)), { recursive: true })
    writeFileSync(join(template, name), content)
  }
  writeMember(join(template, 'member'), { logs: [writes(1, 1, 3)], snapshots: [[zxid(1, 0), []]] })
  writeFileSync(join(template, 'valid.cfg'), 'dataDir=/data\nclientPort=2181\n')
  const exported = ['znode', 'export', '/', '--from', 'member', '--output', join(template, 'valid.jsonl')]
  expect(await run(exported)).toMatchObject({ exitCode: 0 })
  const repository = join(stage, 'repository')
  expect(await run(['backup', 'create', 'member', '--repo', repository])).toMatchObject({ exitCode: 0 })
  cpSync(join(repository, 'repository.json'), join(template, 'empty-repository/repository.json'))
  ports.closed = (await reservePorts(1))[0]!
  ports.http = await listen((socket) => socket.end('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}'))
  ports.closing = await listen((socket) => socket.end())
  confineConnections()
})

afterAll(() => {
  vi.restoreAllMocks()
  for (const server of listeners) server.close()
  rmSync(stage, { recursive: true })
})

/** Runs a command in a new copy of the inputs, without the state or inventory of the user. */
async function run(args: readonly string[]) {
  const cwd = mkdtempSync(join(stage, 'run-'))
  cpSync(template, cwd, { recursive: true })
  const home = join(cwd, '.home')
  const env = { HOME: home, XDG_STATE_HOME: home, XDG_CONFIG_HOME: home, ZKOPS_MAINTENANCE_DIR: home }
  return zkopsInProcess(args, cwd, env).finally(() => rmSync(cwd, { recursive: true }))
}

/** One command line for each wrong value of each input, and one without any input. */
function casesOf(id: string, { args, flags }: Command): readonly string[] {
  const positional = (path: string | undefined): readonly string[] =>
    Object.entries(args).flatMap(([name, { required }]) => {
      if (!PATH_ARGUMENTS.test(name)) return name === 'path' || id === 'znode:undo' ? [] : VALUES[name]!
      if (path === undefined) return required ? VALID_PATHS[id]! : []
      return id === 'data:compare' ? [path, path] : path
    })
  const line = (path: string | undefined, given: Readonly<Record<string, string>> = {}): string => {
    const required = Object.keys(flags).filter((name) => flags[name]!.required)
    const values = { ...Object.fromEntries(required.map((name) => [name, VALUES[name]!])), ...given }
    const options = Object.entries(values).map(([name, value]) => `--${name} ${value}`)
    const extra = [EXTRA[id], path === undefined ? INSTEAD_OF_PATH[id] : undefined]
    return [...positional(path), ...options, 'dry-run' in flags && '--dry-run', ...extra].filter(Boolean).join(' ')
  }
  const takesPaths = Object.keys(args).some((name) => PATH_ARGUMENTS.test(name))
  const pathFlags = PATH_FLAGS.filter((name) => name in flags && !EXTRA[id]?.includes(`--${name} `))
  const addresses = 'connect' in flags ? Object.values(ports).map((port) => `127.0.0.1:${port}`) : []
  return [
    ...(Object.keys(args).some((name) => PATH_ARGUMENTS.test(name) && args[name]!.required) ? [] : [line(undefined)]),
    ...(takesPaths ? PATHS.concat(NAMED_FILES[id.split(':')[0]!] ?? []).map((path) => line(path)) : []),
    ...pathFlags.flatMap((name) => pathsFor(name).map((path) => line(undefined, { [name]: path }))),
    ...addresses.map((connect) => line(undefined, { connect, timeout: '200ms' })),
  ]
}

/** All commands share the code that reads these flags, so the gate tries fewer values. */
function pathsFor(flag: string): readonly string[] {
  return FULL ? PATHS : (SAMPLES[flag] ?? PATHS)
}

test('every exception names a command', () => {
  const named = [...Object.keys({ ...EXEMPT, ...EXTRA, ...INSTEAD_OF_PATH }), ...EXCEPTIONS.map(([id]) => id)]
  expect(named.filter((id) => !(id in COMMANDS))).toEqual([])
})

test.each(Object.keys(COMMANDS).filter((id) => !(id in EXEMPT)))('%s', { timeout: 120_000 }, async (id) => {
  const results: { line: string; exitCode: number | null; output: string }[] = []
  for (const line of casesOf(id, COMMANDS[id]!)) {
    const { exitCode, stdout, stderr } = await run([...id.split(':'), ...line.split(' ').filter(Boolean)])
    results.push({ line, exitCode, output: stdout + stderr })
  }
  const excepted = EXCEPTIONS.filter(([command]) => command === id).map(([, input]) => input)
  const passed = results.filter(({ exitCode }) => exitCode === ExitCode.Ok)
  expect(passed.filter(({ line }) => !excepted.some((input) => input.test(line)))).toEqual([])
  expect(results.filter(({ exitCode }) => exitCode === ExitCode.Bug)).toEqual([])
  const unneeded = excepted.filter((input) => !passed.some(({ line }) => input.test(line)))
  expect(unneeded, 'exceptions that are not needed').toEqual([])
  const reached = results.filter(({ exitCode }) => exitCode !== ExitCode.Usage)
  expect(reached, `no case reaches the input, so add to EXTRA: ${results.at(-1)!.output}`).not.toEqual([])
})
