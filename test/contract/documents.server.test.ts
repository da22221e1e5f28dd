/*
 * Runs every command in the code blocks of the README and the guides, and in the full tier of all of docs/. The pages
 * share one real ensemble; helpers/documents/stage.ts maps their addresses and paths to those of the test.
 *
 * A command after a `$` prompt is followed by its output, with `…` for omitted text. The test fails if a shown line is no
 * longer printed. ZKOPS_RECORD=1 writes the real output wherever it is missing or stale.
 *
 * These comments can precede a block:
 *
 *   not run: WHY           the block is skipped; if it shows output, WHY names the host test that checks it
 *   exit N: WHY            its commands may also exit with N
 *   place: WHAT            the files from here on; see PLACES in stage.ts
 *   stopped: a follower    one member is down while the block runs
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type CliResult, ROOT } from '../helpers/cli/run.ts'
import { type CodeBlock, codeBlocks, readPage } from '../helpers/documents/examples.ts'
import { RecordedPage } from '../helpers/documents/recorded-page.ts'
import { createStage, ENDLESS, type Stage } from '../helpers/documents/stage.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'

const PAGES = ['README.md', ...pagesIn('docs/guides'), ...(FULL ? pagesIn('docs') : [])]
const CRON_SCHEDULE = /^([\d*/,-]+ +){5}/
const ZKOPS_COMMAND = /^(\w+=\S+ |cat |eval "\$\()*zkops /
const EXIT = { ok: 0, findings: 1, refused: 5, timeout: 124 }

let ensemble: TestEnsemble

beforeAll(async () => {
  ensemble = await startEnsemble({ members: 3, adminServer: true })
})
afterAll(() => ensemble?.down())

describe.each(PAGES)('%s', (page) => {
  test('its commands run, and print what it shows', { timeout: 600_000 }, async () => {
    const blocks = codeBlocks(readPage(page))
    const recorded = new RecordedPage(page)
    using stage = await createStage(ensemble)
    for (const block of blocks) {
      const { place, stopped, 'not run': reason } = block.marks
      if (place !== undefined) await stage.place(place)

      if (reason !== undefined) expectCheckedOnHosts(block, reason)
      else if (stopped !== undefined) await withoutFollower(() => runBlock(block, stage, recorded))
      else await runBlock(block, stage, recorded)
    }
  })
})

async function runBlock({ examples, marks }: CodeBlock, stage: Stage, recorded: RecordedPage): Promise<void> {
  const commands = examples.map(({ command }) => command.replace(CRON_SCHEDULE, ''))
  const showsOutput = examples.some(({ output }) => output !== undefined)
  if (!showsOutput && !commands.some((command) => ZKOPS_COMMAND.test(command))) return

  for (const command of commands) {
    const result = await stage.run(command)
    const message = `${command}\nexited with ${result.exitCode}:\n${result.stdout}`
    expect.soft(hasExpectedExit(command, result, marks.exit), message).toBe(true)
    if (showsOutput) recorded.expectOutput(command, result.stdout)
  }
}

function hasExpectedExit(command: string, { exitCode, stdout }: CliResult, mark = ''): boolean {
  if ([EXIT.ok, EXIT.findings, Number.parseInt(mark, 10)].includes(exitCode!)) return true
  if (exitCode === EXIT.timeout) return ENDLESS.test(command)
  // Without a terminal, a plan cannot be confirmed.
  return exitCode === EXIT.refused && /^Plan: /m.test(stdout) && !/--(execute|dry-run)/.test(command)
}

function expectCheckedOnHosts({ examples }: CodeBlock, reason: string): void {
  const shown = examples.find(({ output }) => output !== undefined)
  if (shown !== undefined) expect.soft(reason, `no test checks: ${shown.command}`).toContain('.hosts.test.ts')
}

async function withoutFollower(action: () => Promise<void>): Promise<void> {
  // All members run already, so this only waits until each reports its state.
  const { servers } = await ensemble.start()
  const { id } = servers.find(({ state }) => state === 'following')!
  await ensemble.kill(id)
  try {
    await action()
  } finally {
    await ensemble.start(id)
  }
}

function pagesIn(directory: string): readonly string[] {
  return readdirSync(join(ROOT, directory))
    .filter((file) => file.endsWith('.md'))
    .map((file) => `${directory}/${file}`)
}
