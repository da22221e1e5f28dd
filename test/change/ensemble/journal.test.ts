import { spawn } from 'node:child_process'
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeEach, expect, test, vi } from 'vitest'
import {
  findJournal,
  journalsOf,
  listJournals,
  unfinishedChange,
  unfinishedJournals,
} from '../../../src/change/ensemble/find.ts'
import {
  createJournal,
  isInProgress,
  journalsDirectory,
  progressOf,
  resumeJournal,
} from '../../../src/change/ensemble/journal.ts'
import { withEnsembleLock } from '../../../src/change/ensemble/local-lock.ts'
import { readJournal } from '../../../src/change/ensemble/read-journal.ts'
import { changesOf, isUnfinished } from '../../../src/change/ensemble/status.ts'
import { stateFileOf } from '../../../src/ensemble/state/state.ts'
import { forgetEnsemble } from '../../../src/operations/sandbox/forget.ts'
import { LOSES_NOTHING, makePlan } from '../../../src/support/change.ts'
import { ROOT } from '../../helpers/cli/run.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { useTestClock } from '../../helpers/runner/test-clock.ts'

useTestClock()

const state = mkdtempSync(join(tmpdir(), 'zkops-journal-'))
vi.stubEnv('XDG_STATE_HOME', state)
afterAll(() => rmSync(state, { recursive: true, force: true }))
beforeEach(() => rmSync(journalsDirectory(), { recursive: true, force: true }))

const step = { action: 'reconfig', target: 'prod', detail: 'joining: 4', reversible: true }
const plan = makePlan({ kind: 'test', base: { version: 5n }, steps: [step, step], loses: LOSES_NOTHING, undo: 'none' })
const MEMBERS = ['zk1:2181', 'zk2:2181']
const begin = (ensemble = 'prod', members = MEMBERS) =>
  createJournal({ kind: 'reconfig', ensemble, members, plan, data: { version: 7n } })

test('a journal is read back as written, and is readable only by its owner', async () => {
  const journal = await begin()
  await journal.step('begin', 1, 'joining: 4')
  await journal.step('done', 1, 'it is there', { version: 0x100000005n })
  await journal.step('begin', 2, 'joining: 5')
  const read = await readJournal(journal.file)
  expect(read).toMatchObject({ kind: 'reconfig', ensemble: 'prod', members: MEMBERS, data: { version: '0x7' } })
  expect(read.plan).toEqual({ ...plan, base: { version: '0x5' } })
  expect(read.entries[1]).toMatchObject({ event: 'done', evidence: { version: '0x100000005' } })
  expect(progressOf(read)).toEqual({ done: new Set([1]), open: 2, outcome: null })
  expect(isInProgress(read)).toBe(true)
  expect(statSync(journal.file).mode & 0o777).toBe(0o600)
  expect(statSync(journalsDirectory()).mode & 0o777).toBe(0o700)
  await journal.step('done', 2, '')
  await journal.end('done', 'all of it')
  expect(progressOf(await findJournal(read.id))).toEqual({ done: new Set([1, 2]), open: null, outcome: 'done' })
  await expect(findJournal('other')).rejects.toThrow('journal other was not found')
})

test('a journal truncated at any length can be read and resumed', { tags: ['slow'] }, async () => {
  const { file, ...journal } = await begin()
  const head = statSync(file).size
  await journal.step('begin', 1, 'ünïcode')
  await journal.step('done', 1, '')
  await journal.step('begin', 2, '')
  const whole = readFileSync(file)
  const ends = [...whole].flatMap((byte, at) => (byte === 0x0a ? [at + 1] : []))
  for (let length = head; length <= whole.length; length++) {
    writeFileSync(file, whole)
    truncateSync(file, length)
    const read = await readJournal(file)
    const lines = ends.filter((end) => end <= length).length - 1
    expect(read.entries.length).toBe(lines)
    const again = await resumeJournal(read)
    await again.end('aborted', '')
    const after = await readJournal(file)
    expect(after.entries.map(({ event }) => event).slice(lines)).toEqual(['resume', 'end'])
    expect(progressOf(after).done).toEqual(new Set(lines > 1 ? [1] : []))
  }
})

test('finds the unfinished journals of an ensemble under any name', async () => {
  const first = await begin()
  const second = await begin('zk2:2181', ['zk2:2181'])
  const other = await begin('other', ['elsewhere:2181'])
  const files = async (given: Promise<readonly { file: string }[]>) => (await given).map(({ file }) => file).sort()
  const both = [first.file, second.file].sort()
  expect(await files(unfinishedJournals({ ensemble: 'prod', members: MEMBERS }))).toEqual(both)
  await first.end('done', '')
  expect(await files(unfinishedJournals({ ensemble: 'prod', members: MEMBERS }))).toEqual([second.file])
  expect(await files(journalsOf({ ensemble: 'prod', members: MEMBERS }))).toEqual(both)
  expect(await files(listJournals())).toEqual([...both, other.file].sort())
})

test('resumes only an unfinished change of the same kind and ensemble', async () => {
  const named = { ensemble: 'prod', members: MEMBERS }
  expect(await unfinishedChange('reconfig', named, undefined)).toBeUndefined()
  const own = await readJournal((await begin()).file)
  const other = await readJournal((await begin('other', ['elsewhere:2181'])).file)
  expect((await unfinishedChange('reconfig', named, undefined))?.id).toBe(own.id)
  expect((await unfinishedChange('reconfig', named, own.id))?.id).toBe(own.id)
  await expect(unfinishedChange('reconfig', named, other.id)).rejects.toMatchObject({ code: 'usage' })
  await expect(unfinishedChange('roll', named, own.id)).rejects.toMatchObject({ code: 'usage' })
})

test('forgetting an ensemble removes its journals and health state', async () => {
  const folder = dirname(stateFileOf('prod'))
  mkdirSync(folder, { recursive: true })
  const own = ['prod.json', 'prod.json.silence', 'prod.server-2.json']
  const others = ['prod2.json', 'prod.server-room.json']
  for (const name of [...own, ...others]) writeFileSync(join(folder, name), '{}')
  const journal = await begin()
  await forgetEnsemble({ ensemble: 'prod', members: MEMBERS })
  expect(readdirSync(folder).sort()).toEqual(others.toSorted())
  expect(existsSync(journal.file)).toBe(false)
})

test.each([
  [
    'another format version',
    (text: string) => text.replace('"zkopsJournal":1', '"zkopsJournal":2'),
    'journal format 2',
  ],
  ['a renamed version key', (text: string) => text.replace('zkopsJournal', 'format'), 'not a zkops journal'],
  ['a damaged line', (text: string) => `${text}garbage\n`, 'damaged in line 2'],
])('a journal with %s blocks changes of its own ensemble', async (_, edit, message) => {
  const { file } = await begin()
  writeFileSync(file, edit(readFileSync(file, 'utf8')))
  const expected = { file, message: expect.stringContaining(message) }
  await expect(unfinishedJournals({ ensemble: 'prod', members: MEMBERS })).rejects.toMatchObject({
    code: 'refused.journal',
    ...expected,
  })
  expect(await unfinishedJournals({ ensemble: 'other', members: [] })).toEqual([])
  const status = await changesOf('roll', { live: await findTarget({ connect: MEMBERS.join() }), all: false })
  expect([isUnfinished(status), status.findings]).toMatchObject([true, [{ code: 'journal.unreadable', ...expected }]])
})

test('rejects an invalid journal, and does not recreate a removed one', async () => {
  expect(await listJournals()).toEqual([])
  const journal = await begin()
  const folder = journalsDirectory()
  writeFileSync(join(folder, 'other.jsonl'), '{"zkopsJournal":9}\n')
  writeFileSync(join(folder, 'empty.jsonl'), '')
  writeFileSync(join(folder, 'garbage.jsonl'), 'x\n\0\n')
  expect((await listJournals()).map(({ file }) => file)).toEqual([journal.file])
  await expect(readJournal(join(folder, 'other.jsonl'))).rejects.toThrow('written by another version')
  for (const name of ['empty', 'garbage']) {
    await expect(readJournal(join(folder, `${name}.jsonl`))).rejects.toThrow('is not a zkops journal')
  }
  await expect(readJournal(join(folder, 'no.jsonl'))).rejects.toMatchObject({ code: 'input.missing' })
  appendFileSync(journal.file, 'garbage in the middle\n')
  await journal.end('done', '')
  await expect(readJournal(journal.file)).rejects.toMatchObject({ code: 'input.journal' })
  rmSync(journal.file)
  await expect(journal.step('begin', 1, '')).rejects.toMatchObject({ code: 'stopped.journal' })
})

test.each<[RegExp, string, string]>([
  [/^.*/, 'null', 'is not a zkops journal'],
  [/"by"/, '"bx"', 'line 1'],
  [/"members":\[.*?]/, '"members":5', 'line 1'],
  [/"steps"/, '"stops"', 'line 1'],
  [/\n.*/, '\n7', 'line 2'],
  [/"begin"/, '"begun"', 'line 2'],
  [/"resume","by"/, '"resume","bx"', 'line 3'],
  [/"aborted"/, 'null', 'line 4'],
])('rejects a corrupted journal that is still valid JSON: %s becomes %j', async (pattern, replacement, message) => {
  const { file, step, end } = await begin()
  await step('begin', 1, '')
  await resumeJournal(await readJournal(file))
  await end('aborted', '')
  expect((await readJournal(file)).entries).toHaveLength(3)
  writeFileSync(file, readFileSync(file, 'utf8').replace(pattern, replacement))
  await expect(readJournal(file)).rejects.toMatchObject({
    code: 'input.journal',
    message: expect.stringContaining(message),
  })
})

test('the lock admits one process at a time, and is taken over from a killed owner', { tags: ['slow'] }, async () => {
  const locked = withEnsembleLock('prod', async () => {
    await expect(withEnsembleLock('prod', async () => 1)).rejects.toMatchObject({ code: 'refused.locked' })
    return withEnsembleLock('other', async () => 2)
  })
  expect(await locked).toBe(2)
  expect(await withEnsembleLock('prod', async () => 3)).toBe(3)

  const child = spawn(process.execPath, [join(ROOT, 'test/helpers/cli/hold-lock.ts'), 'prod'])
  await new Promise<void>((resolve, reject) => {
    child.stdout.once('data', () => resolve())
    child.once('close', () => reject(new Error('it ended')))
  })
  await expect(withEnsembleLock('prod', async () => 1)).rejects.toThrow(`by process ${child.pid}`)
  const gone = new Promise((resolve) => child.once('close', resolve))
  child.kill('SIGKILL')
  await gone
  expect(await withEnsembleLock('prod', async () => 4)).toBe(4)
})
