import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'

const directory = mkdtempSync(join(tmpdir(), 'zkops-restore-'))
afterAll(() => rmSync(directory, { recursive: true }))

test.each([
  ['{"path":"/app"}\n', 'zkops znode import'],
  ['neither an export nor a snapshot', 'zkops snapshot verify'],
])('a restore from a file with %j points to %s', async (content, command) => {
  writeFileSync(join(directory, 'app.jsonl'), content)
  const args = 'znode restore /app --from app.jsonl --connect 127.0.0.1:1 --dry-run --json'.split(' ')
  const { stdout } = await zkopsInProcess(args, directory)
  expect(JSON.parse(stdout).error).toMatchObject({
    code: 'input.damaged-snapshot',
    hint: expect.stringContaining(command),
  })
})

test('a missing --from is said to be a path on this machine', async () => {
  const args = 'znode restore /app --from missing --connect 127.0.0.1:1 --dry-run --json'.split(' ')
  const { stdout } = await zkopsInProcess(args, directory)
  expect(JSON.parse(stdout).error).toMatchObject({ code: 'input.missing', hint: expect.stringContaining('omit it') })
})
