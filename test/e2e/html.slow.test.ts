/* Pages of the built program in a real browser: nothing is refused, nothing of others runs, and a phone has room. */
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { HOSTILE } from '../helpers/builders/hostile-names.ts'
import { create, creates, log } from '../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../helpers/builders/snapshot.ts'
import { ROOT, run, zkops } from '../helpers/cli/run.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'
import { FakeEnsemble } from '../helpers/mocks/fake-ensemble.ts'
import { testWith } from '../helpers/programs/required.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-html-'))
afterAll(() => rmSync(folder, { recursive: true }))
const page = join(folder, 'page.html')

const withBrowser = testWith('chromium')
const PHONE = 400

/** What the page looks like from inside, in a frame because no window is that narrow; what the browser complains about. */
async function browse() {
  const measure = `<script>addEventListener('load', () => {
    const charts = [...document.querySelectorAll('svg')].filter((svg) => svg.getBoundingClientRect().width > 0)
    const { clientWidth, scrollWidth } = document.documentElement
    parent.postMessage([clientWidth, scrollWidth, charts.length, document.title === 'taken'].join(), '*')
  })</script>`
  const text = readFileSync(page, 'utf8').replace(
    "default-src 'none'",
    "default-src 'none'; script-src 'unsafe-inline'",
  )
  writeFileSync(join(folder, 'copy.html'), text.replace('</head>', `${measure}</head>`))
  const frame = join(folder, 'frame.html')
  writeFileSync(
    frame,
    `<script>onmessage = ({ data }) => (document.body.dataset.seen = data)</script>
    <iframe src="copy.html" width="${PHONE}" height="900" frameborder="0"></iframe>`,
  )
  const flags = ['--headless=new', '--no-sandbox', '--disable-gpu', '--hide-scrollbars', '--enable-logging=stderr']
  const more = [`--user-data-dir=${join(folder, 'profile')}`, '--virtual-time-budget=1000', '--dump-dom']
  const { stdout, stderr } = await run('chromium', [...flags, ...more, `file://${frame}`])
  const [clientWidth, scrollWidth, charts, taken] = /data-seen="([^"]*)"/.exec(stdout)?.[1]?.split(',') ?? []
  const complaints = stderr.split('\n').filter((line) => line.includes('CONSOLE'))
  return { complaints, clientWidth, scrollWidth, hasCharts: Number(charts) > 0, taken }
}

/** A znode's and a directory's name hold no slash. */
const NAME = HOSTILE.replaceAll('/', '')

const REPORTS: Readonly<Record<string, () => Promise<readonly string[]>>> = {
  'log stat': async () => {
    writeFileSync(join(folder, 'log.1'), log([...creates(50), create(51n, `/${NAME}/n`)]))
    return [join(folder, 'log.1')]
  },
  'data compare': async () => {
    const members = [1, 2].map((id) => join(folder, `${id}${NAME}`))
    for (const [i, place] of members.entries()) {
      cpSync(join(FIXTURES, `3.8.6/ensemble/server.${i + 1}`), place, { recursive: true })
    }
    rmSync(join(members[1]!, 'datalog/version-2/log.200000023'))
    return members.flatMap((place) => [join(place, 'data'), '--log-dir', join(place, 'datalog')])
  },
  diagnose: async () => {
    const logs = join(folder, `logs${NAME}`)
    cpSync(join(ROOT, 'templates/samples/server-logs'), logs, { recursive: true })
    appendFileSync(join(logs, 'zk1.log'), `java.io.IOException: No space left on device ${HOSTILE}\n`)
    return [logs, join(FIXTURES, '3.8.6/ensemble/server.1')]
  },
  'snapshot du': async () => {
    const nodes = [NAME, 'a', 'b', 'c'].map((name, i) => node(`/${name}`, { data: 'x'.repeat(100 * (i + 1)) }))
    writeFileSync(join(folder, 'snapshot.1'), snapshot([...BASE, ...nodes]))
    return [join(folder, 'snapshot.1')]
  },
}

/** The page for a report, beside what is printed without it. */
async function report(words: readonly string[], args: readonly string[]): Promise<void> {
  rmSync(page, { force: true })
  const plain = await zkops([...words, ...args])
  const both = await zkops([...words, ...args, '--html', page])
  expect(both).toEqual(plain)
  const json = await zkops([...words, ...args, '--html', page, '--json'])
  expect(JSON.parse(json.stdout)).not.toHaveProperty('error')
}

async function expectSound(): Promise<void> {
  const width = String(PHONE)
  const sound = { complaints: [], clientWidth: width, scrollWidth: width, hasCharts: true, taken: 'false' }
  expect(await browse()).toEqual(sound)
}

describe('in Chromium at the width of a phone screen', () => {
  withBrowser.each(Object.entries(REPORTS))('%s', async (name, prepare) => {
    await report(name.split(' '), await prepare())
    await expectSound()
  })

  withBrowser('health check', async () => {
    await using ensemble = await FakeEnsemble.start('timeout: 2s')
    const args = ['health', 'check', '--ensemble', 'prod', '--html', page]
    const { stderr } = await zkops(args, { cwd: dirname(ensemble.inventory) })
    expect(stderr).toBe('')
    await expectSound()
  })
})

test('an older page is replaced, any other file is not', async () => {
  const other = join(folder, 'notes.html')
  writeFileSync(other, '<!doctype html><p>mine')
  const args = ['log', 'stat', join(FIXTURES, 'examples/log.1'), '--html']
  const refused = await zkops([...args, other])
  expect(refused).toMatchObject({ exitCode: 5, stderr: expect.stringContaining('is not a zkops HTML report') })
  expect(readFileSync(other, 'utf8')).toBe('<!doctype html><p>mine')
  for (const _ of [1, 2]) expect((await zkops([...args, page])).exitCode).toBe(0)
})
