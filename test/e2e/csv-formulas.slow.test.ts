import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, expect, test } from 'vitest'
import { csvLine } from '../../src/render/common/csv.ts'
import { parseCsv } from '../helpers/assertions/csv.ts'
import { create, log, writeOldFile } from '../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../helpers/builders/snapshot.ts'
import { zkops } from '../helpers/cli/run.ts'

const unit = fc.constantFrom(...'=+-@\t\r\n \'",a1＝＋－＠Ａé', 'base64:', 'base64')
const VALUES = [
  '=1+1',
  '+49 30 1234',
  'base64:AAAA',
  ...(await fc.sample(fc.string({ unit }), { seed: 2181, numRuns: 400 })),
]
const FORMULA = /^\s*[=+\-@＝＋－＠]/

const cwd = mkdtempSync(join(tmpdir(), 'zkops-csv-'))
writeOldFile(join(cwd, '=log'), log(VALUES.map((value, i) => create(BigInt(i + 1), `/n${i}`, value))))
writeOldFile(join(cwd, 'snapshot.1'), snapshot([...BASE, ...VALUES.map((data, i) => node(`/n${i}`, { data }))]))
afterAll(() => rmSync(cwd, { recursive: true }))

async function rowsOf(line: string): Promise<string[][]> {
  return parseCsv((await zkops([...line.split(' '), '--format', 'csv'], { cwd })).stdout)
}

test.each([
  ['log dump =log', 'data'],
  ['log dump =log --decode', 'data'],
  ['log tail =log -n 1000', 'data'],
  ['log session 0x100004bec300000 =log', 'data'],
  ['log history / =log -r', 'after.data'],
  ['snapshot dump snapshot.1 --path /n*', 'data'],
  ['snapshot dump snapshot.1 --path /n* --decode', 'data'],
])('%s escapes text reversibly, except with --raw-csv', async (line, column) => {
  const cells = ([header, ...rows]: string[][]): string[] => rows.map((row) => row[header!.indexOf(column)]!)
  const [safe, raw] = await Promise.all([rowsOf(line), rowsOf(`${line} --raw-csv`)])
  expect(cells(raw)).toEqual(VALUES)
  expect(cells(safe)).toEqual(parseCsv(csvLine(VALUES))[0])
  expect(safe.flat().filter((cell) => FORMULA.test(cell) || cell.startsWith('base64:'))).toEqual([])
  expect(safe.flat().map((cell) => cell.replace(/^'/, ''))).toEqual(raw.flat())
})

test('log stat escapes file names', async () => {
  expect((await rowsOf('log stat =log')).flat()).toContain("'=log")
  expect((await rowsOf('log stat =log --raw-csv')).flat()).toContain('=log')
})

test('numbers, encoded data and ordinary text are not escaped', () => {
  expect(csvLine([-101, -1n, { encoding: 'base64', value: '+w==' }, 'a=b'])).toBe('-101,-1,base64:+w==,a=b\r\n')
})
