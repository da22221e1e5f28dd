/*
 * The surroundings in which the commands of one page run. /var/lib/zookeeper, /etc/zookeeper and /srv are in a temporary
 * directory. zk1:2181 to zk3:2181, and the default ensemble prod, are a real ensemble.
 */
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { hostname, userInfo } from 'node:os'
import { join } from 'node:path'
import { extract } from 'tar'
import { stringify } from 'yaml'
import { withSession } from '../../../src/net/client/session.ts'
import { createExampleDirectory, resetExampleDirectory } from '../cli/example-directory.ts'
import { type CliResult, run, zkops } from '../cli/run.ts'
import { NO_LOAD_THRESHOLDS } from '../commands/health-check.ts'
import { FIXTURES } from '../fixtures/fixtures.ts'
import type { TestEnsemble } from '../servers/ensemble.ts'

export interface Stage extends Disposable {
  /** Empties /var/lib/zookeeper, and creates the files of an entry of PLACES. */
  place(name: string): Promise<void>
  /** Returns both output streams in `stdout`, with the paths and addresses of the pages. */
  run(command: string): Promise<CliResult>
}

type Place = (dataDir: string, root: string) => unknown
type Alias = readonly [inPage: string, inTest: string]

/** These commands run until they are interrupted. */
export const ENDLESS = /log tail .*(-f|--follow)|(znode|zkops) watch\b|(ensemble|zkops) top|--watch/

const PLACES: Readonly<Record<string, Place>> = {
  'a healthy member': healthyMember,
  'an empty disk': () => undefined,
  'a member whose newest log is too short': (dataDir, root) => copy(join(root, 'broken'), dataDir),
  'a member with a damaged record': (dataDir, root) => {
    healthyMember(dataDir, root)
    const file = join(dataDir, 'version-2/log.185')
    const log = readFileSync(file)
    // A single wrong bit could be repaired without loss.
    log.write('XXXXXXXX', log.indexOf('/app'))
    writeFileSync(file, log)
  },
  'the data of Solr': applicationData('solr'),
  'the data of Patroni': applicationData('patroni'),
  'the data of Curator': applicationData('curator'),
  'the data of Kafka': applicationData('kafka'),
  'the manifests of three members': async (_, root) => {
    rmSync(join(root, 'members'), { recursive: true })
    const flags = '--profile small --with kubernetes --name zk --server a,b,c --output members --execute'
    await zkops(['config', 'generate', ...flags.split(' ')], { cwd: root })
  },
}

export async function createStage(ensemble: TestEnsemble): Promise<Stage> {
  const password = (await ensemble.password()).trim()
  await resetTree(ensemble, password)

  const root = createExampleDirectory()
  const dataDir = join(root, 'lib/zookeeper')
  const home = join(root, 'home')
  const aliases: readonly Alias[] = [
    ['/var/lib/zookeeper', dataDir],
    ['/etc/zookeeper', join(root, 'etc/zookeeper')],
    ['/srv/', join(root, 'srv/')],
    ...ensemble.status.servers.map(({ id, clientPort }): Alias => [`zk${id}:2181`, `127.0.0.1:${clientPort}`]),
  ]
  const outputAliases: readonly Alias[] = [
    ...aliases,
    ...ensemble.status.servers.flatMap(({ id, quorumPort, electionPort, adminPort }): Alias[] => [
      [`zk${id}:2888:3888`, `127.0.0.1:${quorumPort}:${electionPort}`],
      [`zk${id}:8080`, `127.0.0.1:${adminPort}`],
    ]),
    ['/home/ops', home],
    ['/home/ops', root],
    ['ops@admin', `${userInfo().username}@${hostname()}`],
    [' zk1:/', ` ${hostname()}:/`],
    [' by ops:', ` by ${userInfo().username}:`],
  ]
  const env = {
    PATH: `${join(root, 'bin')}:${process.env.PATH}`,
    HOME: home,
    XDG_STATE_HOME: createStateHome(home),
    // With a width, the line breaks would depend on the length of the temporary paths.
    OCLIF_COLUMNS: undefined,
    COLUMNS: undefined,
    // The locale selects the Unicode symbols.
    LC_ALL: 'C.UTF-8',
    NODE_EXTRA_CA_CERTS: undefined,
    ZKOPS_PASSWORD: password,
  }
  writeFiles(root, ensemble, aliases)
  healthyMember(dataDir, root)

  return {
    async place(name) {
      rmSync(dataDir, { recursive: true, force: true })
      mkdirSync(dataDir)
      await PLACES[name](dataDir, root)
    },
    async run(command) {
      const script = `exec 2>&1; ${acceptingExampleFiles(toTest(command, aliases)).replace(/--splay \S+/, '--splay 1s')}`
      const limit = ENDLESS.test(command) ? ['timeout', '3'] : []
      const [program, ...args] = [...limit, 'bash', '-c', script]
      const result = await run(program, args, { cwd: root, env })
      return { ...result, stdout: toPage(result.stdout, outputAliases) }
    },
    [Symbol.dispose]: () => rmSync(root, { recursive: true, force: true }),
  }
}

/** Gives every page the same tree, so that its output does not depend on the pages before it. */
async function resetTree({ connect }: TestEnsemble, password: string): Promise<void> {
  const auth = { scheme: 'digest', credentials: `super:${password}` }
  await withSession({ connect, auth, timeoutMs: 60_000 }, async (session) => {
    const deleteChildren = async (parent: string): Promise<void> => {
      for (const name of (await session.children(parent)).names) {
        const path = join(parent, name)
        if (path === '/zookeeper') continue
        await deleteChildren(path)
        await session.delete(path)
      }
    }
    await session.sync('/')
    await deleteChildren('/')
    for (const path of ['/app', '/app/members', '/app/lock']) await session.create(path, null)
  })
}

/** Journals and alerts must not reach the next page. The sandboxes are shared, because the ensemble is one of them. */
function createStateHome(home: string): string {
  const stateHome = join(home, '.local/state')
  mkdirSync(join(stateHome, 'zkops'), { recursive: true, mode: 0o700 })
  symlinkSync(join(process.env.XDG_STATE_HOME!, 'zkops/sandboxes'), join(stateHome, 'zkops/sandboxes'))
  return stateHome
}

function writeFiles(root: string, ensemble: TestEnsemble, aliases: readonly Alias[]): void {
  resetExampleDirectory(root)
  const servers = ensemble.status.servers.map(({ id, clientPort, adminPort }) => ({
    id,
    host: '127.0.0.1',
    ports: { client: clientPort, admin: adminPort },
  }))
  const prod = { servers, timeout: '60s', thresholds: NO_LOAD_THRESHOLDS }
  writeFileSync(join(root, 'zkops.yaml'), stringify({ ensembles: { prod } }))

  copy(join(root, 'conf'), join(root, 'etc/zookeeper'))
  const config = join(root, 'etc/zookeeper/zoo.cfg')
  writeFileSync(config, toTest(readFileSync(config, 'utf8'), aliases))

  for (const survivor of ['survivor1', 'survivor2']) {
    copy(join(FIXTURES, '3.8.6/ensemble/server.1/data'), join(root, survivor))
    copy(join(FIXTURES, '3.8.6/ensemble/server.1/datalog'), join(root, `${survivor}-logs`))
  }
}

function healthyMember(dataDir: string, root: string): void {
  copy(join(root, 'version-2'), join(dataDir, 'version-2'))
  // The logs begin at this empty tree.
  copy(join(FIXTURES, '3.9.5/standalone/data/version-2/snapshot.0'), join(dataDir, 'version-2/snapshot.0'))
}

function applicationData(name: string): Place {
  return (dataDir) => extract({ file: join(FIXTURES, 'applications', name, 'data.tar.gz'), cwd: dataDir })
}

function copy(from: string, to: string): void {
  cpSync(from, to, { recursive: true })
}

/** A page restores the files of its own ensemble, but the example files were recorded on another server. */
const acceptingExampleFiles = (command: string): string =>
  command.replace(/^zkops znode restore \S+/, '$& --accept wrong-ensemble')

function toTest(text: string, aliases: readonly Alias[]): string {
  return aliases.reduce((result, [inPage, inTest]) => result.replaceAll(inPage, inTest), text)
}

function toPage(text: string, aliases: readonly Alias[]): string {
  let result = text
  for (const [inPage, inTest] of aliases) {
    // An address in a table keeps its width, so that the columns stay aligned.
    if (!inTest.startsWith('/')) result = result.replaceAll(`${inTest}  `, `${inPage.padEnd(inTest.length)}  `)
    result = result.replaceAll(inTest, inPage)
  }
  return result
}
