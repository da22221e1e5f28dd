/* The four-letter words of zkops, beside the servers' own responses. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { queryAdmin } from '../../../src/net/admin/admin-server.ts'
import { fourLetterCommand } from '../../../src/net/admin/four-letter.ts'
import { fourLetterText, mntrOfSrvr } from '../../../src/net/admin/four-letter-format.ts'
import { READING_COMMANDS } from '../../../src/net/admin/reading-commands.ts'
import { withSession } from '../../../src/net/client/session.ts'
import { zkopsProcess } from '../../helpers/cli/run.ts'
import { probeAnswers } from '../../helpers/commands/probe-scripts.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { testWith } from '../../helpers/programs/required.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

const HOST = '127.0.0.1'
const OPTIONS = { timeoutMs: 30_000 }
let ensemble: Awaited<ReturnType<typeof startEnsemble>>

beforeAll(async () => {
  const properties = {
    '4lw.commands.whitelist': 'srvr,stat,mntr,conf,cons,dirs,envi,gtmk,wchc,wchp,wchs,ruok,isro,dump,hash',
  }
  ensemble = await startEnsemble({ members: 3, adminServer: true, properties })
})
afterAll(() => ensemble?.down())

function portsOf(id: number) {
  const { clientPort, adminPort } = ensemble.status.servers.find((server) => server.id === id)
  return { client: clientPort, admin: adminPort }
}

const original = (word: string, id: number) => fourLetterCommand(HOST, portsOf(id).client, word, OPTIONS)
const ask = (line: string, id: number) =>
  zkopsProcess([...line.split(' '), '-c', `${HOST}:${portsOf(id).client}`, '--timeout', '30s'])
/** Counters and times change between two responses. */
const shapeOf = (text: string) => text.replace(/(?<![\da-fx])\d+(\.\d+)?(?![\da-fx])/g, 'N')

test('each member answers for itself, in its own format', async () => {
  for (const id of [1, 2, 3]) {
    const mode = /^Mode: (.*)/m.exec(await original('srvr', id))[1]
    expect((await ask('mntr', id)).stdout).toContain(`\nzk_server_state\t${mode}\n`)
  }
  expect(await ask('conf', 3)).toMatchObject({ exitCode: 0, stdout: await original('conf', 3), stderr: '' })
  expect(shapeOf((await ask('srvr', 3)).stdout)).toBe(shapeOf(await original('srvr', 3)))
  const version = /^Zookeeper version: ([\d.]+)/.exec(await original('srvr', 1))[1]
  expect((await ask('version', 1)).stdout.split('\n')).toEqual([
    expect.stringMatching(/^zkops\/\d/),
    ...[1, 2, 3].map((id) => expect.stringMatching(`^server.${id} .*version ${version}`)),
    '',
  ])
})

test.runIf(FULL).each(READING_COMMANDS)('%s prints what the server sends', async (word) => {
  // Sessions expire, and each side sees its own connections.
  const linesOf = (text: string) =>
    new Set(
      shapeOf(text)
        .replace(/^ \/127.*\n/gm, '')
        .split('\n'),
    )
  const { exitCode, stdout } = await ask(word, 2)
  expect([exitCode, linesOf(stdout)]).toEqual([0, linesOf(await original(word, 2))])
})

test('answers of the AdminServer and of srvr are converted to the format of the word', async () => {
  for (const id of [1, 2, 3]) {
    const { client, admin } = portsOf(id)
    const converted = async (word) =>
      fourLetterText(word, (await queryAdmin({ host: HOST, port: admin }, word, OPTIONS)).body)
    await withSession({ connect: `${HOST}:${client}`, ...OPTIONS }, async (session) => {
      await session.exists('/zookeeper', () => {})
      for (const word of ['gtmk', 'wchc', 'wchp', 'wchs']) expect(await converted(word)).toBe(await original(word, id))
      // The original also lists the connection on which it is asked.
      const linesOf = (text: string) =>
        [...new Set(shapeOf(text).split('\n'))].filter((line) => !/\[N\]\(queued=N,recved=N,sent=N\)/.test(line))
      for (const word of ['srvr', 'stat', 'cons', 'dirs', 'envi']) {
        expect(linesOf(await converted(word)), word).toEqual(linesOf(await original(word, id)))
      }
      expect(await converted('stat')).toMatch(/^Clients:\n \/127.0.0.1:\d+\[\d\]\(queued=\d+,recved=\d+,sent=\d+\)\n/m)
    })
    const expectSubset = (part: string, whole: string) =>
      expect(shapeOf(whole).split('\n')).toEqual(expect.arrayContaining(shapeOf(part).trimEnd().split('\n')))
    expectSubset(await converted('conf'), await original('conf', id))
    expectSubset(mntrOfSrvr(await original('srvr', id)), await original('mntr', id))
  }
})

test('config get reads zoo.cfg where it can, and never prints a blank', async () => {
  const named = ['--ensemble', ensemble.status.name, '--member', '2']
  const get = (key: string) => zkopsProcess(['config', 'get', key, ...named])
  expect((await get('4lw.commands.whitelist')).stdout).toMatch(/^4lw.commands.whitelist=srvr,stat,\S+\n$/)
  const ofAll = await zkopsProcess(['config', 'get', 'tickTime', '--ensemble', ensemble.status.name])
  expect(ofAll.stdout).toMatch(/^server.1 tickTime=\d+\nserver.2 tickTime=\d+\nserver.3 tickTime=\d+\n$/)
  expect(await get('tickTimes')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('tickTime') })
  expect(await ask('config get initLimit', 2)).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/^initLimit=\d+\n$/),
  })
  expect(await ask('config get snapCount', 2)).toMatchObject({ exitCode: 1, stdout: '' })
})

/** Returns the answers of the probe scripts, which must be the same with nc and with zkops. */
async function probe(id: number) {
  const answers = await probeAnswers('nc', portsOf(id).client)
  expect(await probeAnswers('zkops', portsOf(id).client)).toEqual(answers)
  return answers
}

testWith('nc')('probe scripts give the same answers as with nc, whatever the other members do', async () => {
  await ensemble.stop(1)
  const modes = () => Promise.all([2, 3].map(async (id) => /^Mode: (.*)/m.exec(await original('srvr', id))?.[1]))
  await expect.poll(async () => (await modes()).sort(), { timeout: 60_000 }).toEqual(['follower', 'leader'])
  expect(await probe(2)).toMatchObject({ liveness: '0', readiness: '0', item: expect.stringMatching(/^0 \w+er$/) })
  expect(await probe(1)).toMatchObject({ liveness: '1', readiness: '1', nagios: '2 CRITICAL', collector: '0' })
  expect(await ask('ruok', 1)).toMatchObject({ exitCode: 4, stdout: '' })
  await ensemble.stop(3)
  await expect.poll(() => original('srvr', 2), { timeout: 60_000 }).toContain('not currently serving')
  expect(await ask('ruok', 2)).toMatchObject({ exitCode: 0, stdout: 'imok' })
  expect(await probe(2)).toMatchObject({ liveness: '0', readiness: '1', nagios: '2 CRITICAL', item: '0' })
  expect(await ask('isro', 2)).toMatchObject({ exitCode: 1, stdout: 'null' })
  const { members } = JSON.parse((await ask('ruok --json', 2)).stdout)
  expect(members).toMatchObject([{ response: 'imok' }])
  expect(await ask('ruok --all', 2)).toMatchObject({ exitCode: 1 })
  expect(await ask('srvr', 2)).toMatchObject({ exitCode: 1, stdout: await original('srvr', 2) })
})
