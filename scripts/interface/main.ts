/*
 * Replaces the record for test/contract/interface.test.ts with the interface of the built checkout.
 *
 *     node scripts/interface/main.ts
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { describeInterface } from './describe.ts'

const DIRECTORY = 'test/fixtures/interface'

const { version } = JSON.parse(readFileSync('package.json', 'utf8'))
const file = `${DIRECTORY}/${version}.txt`
const lines = await describeInterface()
rmSync(DIRECTORY, { recursive: true })
mkdirSync(DIRECTORY)
writeFileSync(file, lines.map((line) => `${line}\n`).join(''))
console.log(`${file} has ${lines.length} lines`)
