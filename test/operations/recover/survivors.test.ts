import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readSurvivors } from '../../../src/operations/recover/survivors.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { create, log, writeOldFile } from '../../helpers/builders/log.ts'
import { BASE, snapshot } from '../../helpers/builders/snapshot.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const { signal } = new AbortController()
const OPTIONS = { zookeeper: '3.9', juteMaxbuffer: 1_048_575, acceptLoss: false, signal, progress: noProgress }

function survivor({ isDamaged, counters = [1n, 2n, 3n] }: { isDamaged: boolean; counters?: bigint[] }) {
  const directory = scratchDirectory()
  const files = join(directory, 'version-2')
  mkdirSync(files)
  const bytes = log(counters.map((counter) => create(0x1_0000_0000n + counter, `/n${counter}`)))
  if (isDamaged) bytes[bytes.indexOf(`/n${counters.at(-2)}`)] ^= 1
  writeOldFile(join(files, 'log.100000001'), bytes)
  writeOldFile(join(files, 'snapshot.0'), snapshot(BASE, { blocks: { digest: null, lastZxid: null } }))
  for (const name of ['currentEpoch', 'acceptedEpoch']) writeFileSync(join(files, name), '1')
  return { directory, snapshots: files, logs: files }
}

test('the user has to choose if all survivors are damaged', async () => {
  const [first, second, intact] = [true, true, false].map((isDamaged) => survivor({ isDamaged }))
  expect((await readSurvivors([first, second], OPTIONS)).refused?.code).toBe('refused.no-truth')
  expect((await readSurvivors([first, second], { ...OPTIONS, truth: second.directory })).refused).toBeNull()
  expect((await readSurvivors([first, intact], OPTIONS)).truth?.location).toEqual(intact)
})

test('the user has to choose if a damaged survivor has later transactions than an intact one', async () => {
  const intact = survivor({ isDamaged: false })
  const later = survivor({ isDamaged: true, counters: [1n, 2n, 3n, 4n, 5n, 6n, 7n] })
  const { refused } = await readSurvivors([intact, later], OPTIONS)
  expect(refused?.code).toBe('refused.no-truth')
  const choices = [...refused!.why.matchAll(/--truth (\S+)/g)].map((match) => match[1]!)
  expect(choices).toEqual([later.directory, intact.directory])
  for (const truth of choices) expect((await readSurvivors([intact, later], { ...OPTIONS, truth })).refused).toBeNull()
})
