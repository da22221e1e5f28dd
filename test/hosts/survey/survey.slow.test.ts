/* The survey on this machine. The server is a mock: a shell with the command line of a JVM. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, chownSync, mkdirSync, readdirSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { localServers } from '../../../src/datadir/installation/processes.ts'
import { locateDirectories } from '../../../src/hosts/survey/locate-directories.ts'
import { predatesConfig } from '../../../src/hosts/survey/next-start.ts'
import { type SurveyOptions, surveyHost } from '../../../src/hosts/survey/survey.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain'
const NOBODY = 'setpriv --reuid 65534 --regid 65534 --clear-groups'
const asRoot = test.runIf(process.getuid?.() === 0)

function install() {
  const root = scratchDirectory()
  chmodSync(root, 0o755)
  const [conf, data, logs] = ["o'conf", 'my data', 'logs'].map((name) => join(root, name)) as [string, string, string]
  for (const directory of [conf, `${data}/version-2`, logs]) mkdirSync(directory, { recursive: true })
  const config = join(conf, 'zoo.cfg')
  writeFileSync(
    config,
    `dataDir=/old\r\ndataDir = ${data}\r\ndataLogDir:${logs}\ndynamicConfigFile=${config}.dynamic.1`,
  )
  writeFileSync(`${config}.dynamic.1`, 'server.201=zk1:2888:3888;20181')
  writeFileSync(join(data, 'myid'), '201\n')
  writeFileSync(join(data, 'version-2/snapshot.5'), 'abc')
  utimesSync(join(data, 'version-2/snapshot.5'), 1_766_000_000, 1_766_000_000)
  return { conf, data, logs, config }
}

async function start(
  config: string,
  flags: readonly string[] = [],
  wrapper = '',
  inherited: readonly number[] = [],
): Promise<number> {
  const script = `exec ${wrapper} bash --norc -c 'exec -a java bash --norc -c "echo; read _" "$@"' bash "$@"`
  const env = { PATH: process.env.PATH, JAVA_TOOL_OPTIONS: '-Dtool=1' }
  const child = spawn('sh', ['-c', script, 'sh', ...flags, MAIN, config], {
    env,
    cwd: '/',
    stdio: ['pipe', 'pipe', 'pipe', ...inherited],
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  await once(child.stdout!, 'data')
  return child.pid!
}

const executor = { id: 201, host: 'zk1', zone: null, dataDir: null, dataLogDir: null, config: null, exec: null }

const locateForChange = (fields: object) =>
  locateDirectories({ ...executor, ...fields }, new AbortController().signal, true)

async function survey(fields: object, options: Partial<SurveyOptions> = {}) {
  const result = await surveyHost({ ...executor, ...fields }, { signal: new AbortController().signal, ...options })
  expect(result.failure).toBeUndefined()
  return result.survey!
}

test('finds the process, its flags, files and directories from the reported data directory', async () => {
  const { config, conf, data, logs } = install()
  const flags = ['-XX:OnOutOfMemoryError=kill -9 %p', '-Xmx1g']
  const pid = await start(config, flags)
  const found = await survey({ exec: 'sh -c' }, { dataDir: `${data}/version-2` })
  expect(found).toMatchObject({
    state: 'running',
    process: { pid, uid: process.getuid!(), cwd: '/' },
    flags: ['-Dtool=1', '--norc', '-c', ...flags],
    flagsComplete: true,
    configSource: 'matched',
    files: {
      config: { path: config, status: 'read' },
      dynamic: { content: 'server.201=zk1:2888:3888;20181' },
      next: { status: 'missing' },
    },
    configDir: { path: conf, writable: { answer: 'yes' }, owner: { uid: process.getuid!() } },
    dataDir: { path: data, myid: 201, dataFiles: [{ name: 'snapshot.5', bytes: 3, modifiedMs: 1_766_000_000_000 }] },
    dataLogDir: { path: logs, status: 'present', dataFiles: [] },
  })
  expect(found.dataDir!.disk!.freeBytes).toBeGreaterThan(0)
  expect([found.clock!.minMs <= 0, found.clock!.maxMs >= 0]).toEqual([true, true])
})

test('an id identifies a server only together with its port, and a deleted file keeps its process', async () => {
  const { config } = install()
  const pid = await start(config)
  expect(await survey({}, { port: 20_181 })).toMatchObject({ configSource: 'matched', process: { pid } })
  expect(await survey({}, { port: 2018 })).toMatchObject({ configSource: undefined, process: undefined })
  rmSync(config)
  expect(await survey({ config })).toMatchObject({ process: { pid }, files: { config: { status: 'missing' } } })
})

asRoot('the Java of a trial start is no server, for any user', async () => {
  const { config } = install()
  const [view, layer] = [scratchDirectory(), scratchDirectory()]
  // Only a process with several threads is taken for a JVM of this machine, so Node stands in for Java.
  const idle = '-e "console.log(); process.stdin.resume()" --'
  // A mock of the view of trial.sh: the root is an overlay of that name.
  const enterView = [
    `mount -t tmpfs layer ${layer} && mkdir -p ${layer}/empty ${layer}/root/usr`,
    `ln -s usr/lib usr/lib64 ${layer}/root && touch ${layer}/root/java`,
    `mount -t overlay -o lowerdir=${layer}/root:${layer}/empty zkops ${view} && mount --rbind /usr ${view}/usr`,
    `mount --bind ${process.execPath} ${view}/java`,
    `exec chroot ${view} /java ${idle} "$@"`,
  ]
  await start(config, [], `unshare -m sh -c '${enterView.join(' && ')}' sh`)
  const serverPids = () => localServers().flatMap((server) => (server.config === config ? [server.pid] : []))
  for (const exec of ['sh -c', `${NOBODY} sh -c`]) {
    expect(await survey({ config, exec })).toMatchObject({ process: undefined })
  }
  expect(serverPids()).toEqual([])

  symlinkSync(process.execPath, join(layer, 'java'))
  const pid = await start(config, [], `${layer}/java ${idle}`)
  expect(await survey({ config })).toMatchObject({ process: { pid } })
  expect(serverPids()).toEqual([pid])
})

test('chooses neither of two servers with one id and port at different addresses, unless their data is given', async () => {
  const [kafka, solr] = [install(), install()]
  for (const [i, { config }] of [kafka, solr].entries()) {
    writeFileSync(config, `\nclientPortAddress=127.0.0.${i + 1}\n`, { flag: 'a' })
    await start(config)
  }
  expect(await survey({}, { port: 20_181 })).toMatchObject({ configSource: undefined, process: undefined })
  expect((await survey({ dataDir: solr.data }, { port: 20_181 })).files.config!.path).toBe(solr.config)
})

test('does not take the process of another server with the same relative dataDir', async () => {
  const [stopped, running] = [install(), install()]
  for (const { config } of [stopped, running]) writeFileSync(config, 'dataDir=my data\n')
  const pid = await start(running.config, [], `sh -c 'cd "$0/.." && exec "$@"' "${running.data}"`)
  expect(await survey({ config: stopped.config })).toMatchObject({
    process: undefined,
    dataDir: { path: stopped.data },
  })
  const copy = join(running.conf, 'copy.cfg')
  writeFileSync(copy, 'dataDir=my data\n')
  expect(await survey({ config: copy })).toMatchObject({ process: { pid } })
})

asRoot("tells whether the server's user can write, and does not take denied for missing", async () => {
  const { config, conf, data, logs } = install()
  chownSync(data, 65_534, 0)
  chownSync(logs, 0, 65_534)
  chmodSync(logs, 0o770)
  await start(config, [], NOBODY)
  expect(await survey({ config })).toMatchObject({
    configDir: {
      writable: { answer: 'no', why: 'it belongs to root with mode 755, and the server runs as uid 65534' },
    },
    dataDir: { writable: { answer: 'yes' } },
    dataLogDir: { writable: { answer: 'yes' } },
  })
  chmodSync(data, 0o700)
  chmodSync(`${conf}/zoo.cfg.dynamic.1`, 0o600)
  expect(await survey({ config, exec: `${NOBODY.replaceAll('65534', '65533')} sh -c` })).toMatchObject({
    flagsComplete: false,
    files: { dynamic: { status: 'denied' }, myid: { status: 'denied' } },
    dataDir: { myid: undefined, dataFiles: undefined },
  })
})

asRoot("names the volume that is mounted on a server's directory", async () => {
  const { config, logs } = install()
  const volume = join(scratchDirectory(), 'volume/_data')
  mkdirSync(volume, { recursive: true })
  await start(config, [], `unshare -m sh -c 'mount --bind "$0" "${logs}" && exec "$@"' "${volume}"`)
  const { dataDir, dataLogDir } = await survey({ config })
  expect([dataDir, dataLogDir].map((one) => one!.mountRoot!.endsWith('/volume/_data'))).toEqual([false, true])
})

test('a zoo.cfg that the entry script has written is no edit after the start', async () => {
  const { config } = install()
  // Node stands in for Java, because both start their threads at once.
  const script = `sleep 3.2; touch "$2"; exec -a java node -e 'console.log(); setInterval(() => {}, 1000)' "$@"`
  const child = spawn('bash', ['--norc', '-c', script, 'bash', MAIN, config])
  onTestFinished(() => void child.kill('SIGKILL'))
  await once(child.stdout, 'data')
  const surveyed = await survey({ config })
  expect(surveyed.process?.pid).toBe(child.pid)
  expect(predatesConfig(surveyed)).toBe(false)
  utimesSync(config, Date.now() / 1000 + 5, Date.now() / 1000 + 5)
  expect(predatesConfig(await survey({ config }))).toBe(true)
})

asRoot('sees a mount that is read-only only for the server, as with ProtectSystem', async () => {
  const { config, data } = install()
  await start(config, [], `unshare -m sh -c 'mount --bind -o ro "$0" "$0" && exec "$@"' "${data}"`)
  expect(await survey({ config })).toMatchObject({
    configDir: { writable: { answer: 'yes' } },
    dataDir: { writable: { answer: 'no', why: `${data} is mounted read-only for the server` } },
  })
})

asRoot('judges version-2, the data files and the configuration with the credentials of the server', async () => {
  const { config, conf, data } = install()
  const [jaas, store] = [join(conf, 'jaas'), join(conf, 'private/key.pem')]
  mkdirSync(join(conf, 'private'), { mode: 0o700 })
  for (const file of [jaas, store]) writeFileSync(file, 'secret')
  writeFileSync(config, `\nssl.quorum.keyStore.location = ${store}\r\n`, { flag: 'a' })
  chownSync(data, 65_534, 0)
  for (const file of [config, join(data, 'version-2/snapshot.5')]) chmodSync(file, 0o640)
  await start(config, [`-Djava.security.auth.login.config=${jaas}`], NOBODY)
  const found = await survey({ config })
  expect(found.dataDir).toMatchObject({
    writable: { answer: 'yes' },
    store: { path: `${data}/version-2`, writable: { answer: 'no' } },
    dataFiles: [{ readable: { answer: 'no' } }],
  })
  expect([config, jaas, store].map((path) => found.paths.get(path)!.readable)).toMatchObject([
    { answer: 'no', why: 'it belongs to root with mode 640, and the server runs as uid 65534' },
    { answer: 'yes' },
    { answer: 'no', why: `${conf}/private belongs to root with mode 700, and the server runs as uid 65534` },
  ])
  expect(JSON.stringify(found)).not.toContain('secret')
})

test('finds the directory of the log that the server has open, even if it is deleted', async () => {
  const { config, data } = install()
  const pid = await start(config, [], `sh -c 'exec 7>"$0/version-2/log.1a" "$@"' "${data}"`)
  expect((await survey({ config })).process).toMatchObject({
    logDirectory: data,
    openFiles: readdirSync(`/proc/${pid}/fd`).length,
  })
  rmSync(data, { recursive: true })
  expect((await survey({ config })).process!.logDirectory).toBe(data)
})

describe('without config in the inventory', () => {
  type Installation = ReturnType<typeof install>

  /** The mock inherits a listening socket. */
  async function listen({ config }: Installation): Promise<{ pid: number; port: number }> {
    const socket = createServer().listen(0, '127.0.0.1')
    await once(socket, 'listening')
    const { port } = socket.address() as AddressInfo
    writeFileSync(config, `\nclientPort=${port}\n`, { flag: 'a' })
    const pid = await start(config, [], '', [(socket as unknown as { _handle: { fd: number } })._handle.fd])
    socket.close()
    return { pid, port }
  }
  const edit = ({ config, conf }: Installation): void => writeFileSync(config, `dataDir=${conf}\n`, { flag: 'a' })

  test.each<[string, (files: Installation) => void]>([
    ['has no myid', ({ data }) => rmSync(join(data, 'myid'))],
    ['has lost its dataDir', ({ data }) => rmSync(data, { recursive: true })],
    ['has an edited dataDir', edit],
  ])('the client port identifies a server that %s', async (_, change) => {
    const [other, own] = [install(), install()]
    await listen(other)
    const { pid, port } = await listen(own)
    for (const files of [other, own]) change(files)
    for (const exec of process.getuid?.() === 0 ? [null, `${NOBODY} sh -c`] : [null]) {
      for (const dataDir of [null, own.data])
        expect(await survey({ exec }, { port, dataDir })).toMatchObject({ configSource: 'matched', process: { pid } })
    }
  })

  test('the process on the port outranks an unused file that names the reported dataDir', async () => {
    const [unused, own] = [install(), install()]
    const { pid, port } = await listen(own)
    writeFileSync(unused.config, `dataDir=${own.data}\n`)
    edit(own)
    const found = await survey({ exec: `env ZOOCFGDIR="${unused.conf}" sh -c` }, { port, dataDir: own.data })
    expect(found).toMatchObject({ process: { pid }, dataDir: { path: own.conf } })
  })

  test("the host contradicts the paths of another installation, but no other spelling of the server's", async () => {
    const [old, own] = [install(), install()]
    const { port } = await listen(own)
    symlinkSync(own.data, join(old.conf, 'link'))
    const locate = (fields: object) => locateForChange({ ...fields, ports: { client: port, secure: null } })
    const spelled = await locate({ dataDir: join(old.conf, 'link/version-2/'), dataLogDir: `${own.logs}/` })
    expect(spelled).toMatchObject({ dataDir: join(old.conf, 'link'), dataLogDir: own.logs })
    await expect(locate({ dataLogDir: old.logs })).rejects.toThrow(
      `its dataLogDir is ${old.logs} in the inventory, but ${own.logs} in ${own.config}`,
    )
    for (const fields of [{ dataDir: old.data, dataLogDir: old.logs }, { config: old.config }])
      await expect(locate(fields)).rejects.toThrow(/its dataDir is .*; its dataLogDir is /)
  })

  test('another member on the port is not taken for this one', async () => {
    const { port } = await listen(install())
    expect(await survey({ id: 202 }, { port })).toMatchObject({ configSource: undefined, process: undefined })
  })

  test('a stopped installation with the same id and port, but another dataDir, is ignored', async () => {
    const [old, { data }] = [install(), install()]
    const fields = { exec: `env ZOOCFGDIR="${old.conf}" sh -c`, dataDir: data }
    expect(await survey(fields, { port: 20_181 })).toMatchObject({
      configSource: undefined,
      dataLogDir: { path: data },
    })
    // Only `config` in the inventory can show that the file is unused.
    const located = locateForChange({ ...fields, ports: { client: 20_181, secure: null } })
    await expect(located).rejects.toMatchObject({ code: 'refused.directories' })
    const diagnosed = await survey(fields, { port: 20_181, diagnosis: true })
    expect(diagnosed).toMatchObject({ configSource: 'guessed', dataLogDir: { path: data } })
  })
})

test('a long configuration is read to its end, or counts as unreadable', { timeout: 600_000 }, async () => {
  const { config } = install()
  const read = async (mebibytes: number) => {
    writeFileSync(config, `${`${'#'.repeat(1023)}\n`.repeat(1024 * mebibytes)}tickTime=2s\n`)
    const { status, content } = (await survey({ config }, { timeoutMs: 300_000 })).files.config!
    return [status, content.endsWith('tickTime=2s\n')]
  }
  expect(await read(2)).toEqual(['read', true])
  expect(await read(16)).toEqual(['failed', false])
})

test('spells the configuration without the bin/.. of zkServer.sh', async () => {
  const { config, conf, data } = install()
  mkdirSync(join(conf, '../bin'))
  const pid = await start(`${join(conf, '../bin')}/../o'conf/zoo.cfg`)
  const found = await survey({ exec: 'sh -c' }, { dataDir: `${data}/version-2` })
  expect([found.process?.pid, found.files.config?.path]).toEqual([pid, config])
})
