/*
 * Every command in a block of the README and of docs/ is run as it stands there, page by page, in a folder as a user has
 * it, with one real ensemble for all pages; in the gate the README and a third of the guides. In pages
 *
 *   /var/lib/zookeeper, /etc/zookeeper, /srv/…   are places in that folder;
 *   zk1:2181, and the ensemble prod              are the real ensemble.
 *
 * A comment before a block says what is special about it:
 *
 *   not run: WHY      exit N: WHY      place: WHAT     what /var/lib/zookeeper is from here on (PLACES)
 */
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { MarkedToken } from 'marked'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { withSession } from '../../src/net/client/session.ts'
import { contentTokens, markdownTokens } from '../../src/render/markdown/tokens.ts'
import { createExampleDirectory, resetExampleDirectory } from '../helpers/cli/example-directory.ts'
import { ROOT, run } from '../helpers/cli/run.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { sampled } from '../helpers/runner/sample.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'

const PAGES = ['README.md', ...sampled(pagesIn('docs/guides'), 3), ...(FULL ? pagesIn('docs') : [])]
/** Commands that go on until somebody ends them. */
const ENDLESS = /log tail .*(-f|--follow)|znode watch|ensemble top|--watch/
const FINE = [0, 1]

const PLACES: Readonly<Record<string, (folder: string, stage: string) => void>> = {
  'a healthy member': (folder, stage) => {
    cpSync(join(stage, 'version-2'), join(folder, 'version-2'), { recursive: true })
    // the empty tree that it began with
    const first = join(ROOT, 'test/fixtures/3.9.5/standalone/data/version-2/snapshot.0')
    cpSync(first, join(folder, 'version-2/snapshot.0'))
  },
  'an empty disk': () => undefined,
  'a member whose newest log is too short': (folder, stage) =>
    cpSync(join(stage, 'broken'), folder, { recursive: true }),
}

let ensemble: TestEnsemble
let stage: string
let password: string

beforeAll(async () => {
  ensemble = await startEnsemble({ members: 3, adminServer: true })
  password = (await ensemble.password()).trim()
  await withSession({ connect: ensemble.connect, timeoutMs: 10_000 }, async (session) => {
    for (const path of ['/app', '/app/members', '/app/lock']) await session.create(path, null)
  })
})
afterAll(() => ensemble?.down())
beforeEach(() => {
  stage = createExampleDirectory()
  resetExampleDirectory(stage)
  const servers = ensemble.status.servers.map(
    ({ id, clientPort, adminPort }) =>
      `      - {id: ${id}, host: 127.0.0.1, ports: {client: ${clientPort}, admin: ${adminPort}}}`,
  )
  writeFileSync(join(stage, 'zkops.yaml'), `ensembles:\n  prod:\n    servers:\n${servers.join('\n')}\n`)
  cpSync(join(stage, 'conf'), join(stage, 'etc/zookeeper'), { recursive: true })
  const config = join(stage, 'etc/zookeeper/zoo.cfg')
  writeFileSync(config, here(readFileSync(config, 'utf8')))
  lay('a healthy member')
  for (const survivor of ['survivor1', 'survivor2']) {
    const server = join(ROOT, 'test/fixtures/3.8.6/ensemble/server.1')
    cpSync(join(server, 'data'), join(stage, survivor), { recursive: true })
    cpSync(join(server, 'datalog'), join(stage, `${survivor}-logs`), { recursive: true })
  }
})
afterEach(() => rmSync(stage, { recursive: true, force: true }))

describe.each(PAGES)('%s', (page) => {
  test('its commands run', async () => {
    const wrong: string[] = []
    for (const { lines, marks } of commandBlocks(markdownTokens(readFileSync(join(ROOT, page), 'utf8')))) {
      if (marks.place !== undefined) lay(marks.place)
      if (marks['not run'] !== undefined) continue
      for (const line of lines) {
        const { exitCode, stdout, stderr } = await shell(line)
        const isFine =
          [...FINE, Number(marks.exit?.split(':')[0])].includes(exitCode ?? -1) ||
          (exitCode === 124 && ENDLESS.test(line)) ||
          // nobody is there to be asked
          (exitCode === 5 && /^Plan: /m.test(stdout) && !/--(execute|dry-run)/.test(line))
        if (!isFine) wrong.push(`${line}\n  exit ${exitCode}: ${stderr.trim() || stdout.slice(-300)}`)
      }
    }
    expect(wrong.join('\n')).toBe('')
  }, 300_000)
})

function lay(place: string): void {
  const folder = join(stage, 'lib/zookeeper')
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  PLACES[place]!(folder, stage)
}

/** The places and the ensemble of the pages as they are here. */
function here(text: string): string {
  return text
    .replaceAll('/var/lib/zookeeper', join(stage, 'lib/zookeeper'))
    .replaceAll('/etc/zookeeper', join(stage, 'etc/zookeeper'))
    .replace(/--splay \S+/, '--splay 1s')
    .replaceAll('/srv/', `${join(stage, 'srv')}/`)
    .replaceAll('zk1:2181', `127.0.0.1:${ensemble.status.servers[0]!.clientPort}`)
}

function shell(line: string) {
  const command = [...(ENDLESS.test(line) ? ['timeout', '3'] : []), 'bash', '-c', here(line)]
  return run(command[0]!, command.slice(1), {
    cwd: stage,
    env: {
      PATH: `${join(stage, 'bin')}:${process.env.PATH}`,
      HOME: join(stage, 'home'),
      NODE_EXTRA_CA_CERTS: undefined,
      ZKOPS_PASSWORD: password,
    },
  })
}

type Marks = Readonly<Record<string, string>>

/** Blocks of which a line is a command of zkops, or that say why they are not run. */
function commandBlocks(blocks: readonly MarkedToken[]): { lines: readonly string[]; marks: Marks }[] {
  let marks: Record<string, string> = {}
  return blocks.flatMap((block) => {
    if (block.type === 'html') {
      const [, name, value] = /^<!--\s*(not run|exit|place):? (.+?)\s*-->/s.exec(block.text) ?? []
      if (name !== undefined) marks = { ...marks, [name]: value! }
      return []
    }
    if (block.type === 'list') return block.items.flatMap((item) => commandBlocks(contentTokens(item.tokens)))
    if (block.type !== 'code') return []
    const found = { lines: commandsOf(block.text.split('\n')), marks }
    marks = {}
    return [found]
  })
}

/** Behind a prompt where there is one, without the times of cron; a block without a command of zkops is none. */
function commandsOf(lines: readonly string[]): readonly string[] {
  const joined = lines.join('\n').replaceAll('\\\n', ' ').split('\n')
  const typed = joined.some((line) => line.startsWith('$ '))
    ? joined.filter((line) => line.startsWith('$ ')).map((line) => line.slice(2))
    : joined
  const commands = typed.map((line) => line.trim().replace(/^([\d*/,-]+ +){5}/, ''))
  const isCommand = (line: string) => /^(\w+=\S+ |cat |eval "\$\()*zkops /.test(line)
  return commands.some(isCommand) ? commands.filter((line) => line !== '' && !line.startsWith('#')) : []
}

function pagesIn(folder: string): readonly string[] {
  return readdirSync(join(ROOT, folder))
    .filter((file) => file.endsWith('.md'))
    .map((file) => `${folder}/${file}`)
}
