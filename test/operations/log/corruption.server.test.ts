import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { adler32 } from '../../../src/formats/checksum/adler32.ts'
import type { Servers } from '../../../src/formats/txnlog/servers.ts'
import type { Finding } from '../../../src/support/finding.ts'
import { usedBytes, writeOldFile } from '../../helpers/builders/log.ts'
import { verify } from '../../helpers/commands/log-dump.ts'
import { FULL, fixtureLogs, recorded, seeded } from '../../helpers/fixtures/fixtures.ts'
import { covers, ORACLE_RELEASES, RELEASES, readWithServer } from '../../helpers/oracles/zookeeper.ts'

let folder: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'zkops-damage-'))
})
afterAll(() => rmSync(folder, { recursive: true }))

describe('damaged logs are read as far as the reader of each release line reads them', () => {
  test.each(ORACLE_RELEASES.slice(FULL ? 0 : -1))('%s', { timeout: 1_800_000 }, async (version) => {
    const random = seeded(20261124 + RELEASES.indexOf(version))
    const pick = <T>(list: readonly T[]): T => list[Math.floor(random() * list.length)]!
    const sources = fixtureLogs().filter((log) => log.version === recorded(version))
    const damages = Array.from({ length: FULL ? 10_000 : 200 }, (_, i) => {
      const bytes = Buffer.from(readFileSync(pick(sources).file))
      const end = usedBytes(bytes)
      for (let n = 1 + Math.floor(random() * 3); n > 0; n--) damage(bytes, end, random)
      const cut = random() < 0.3 ? bytes.subarray(0, Math.floor(random() * end)) : bytes
      const file = join(folder, `log.d${i}`)
      writeOldFile(file, cut)
      return file
    })
    const server = await readWithServer(version, damages)
    expect(server.length).toBe(damages.length)
    for (const [i, file] of damages.entries()) {
      const { files, findings } = await verify([file])
      // a server of 3.9.3 and later deletes an empty log instead of reading it
      if (readFileSync(file).length === 0) continue
      const [here, newest] = [version, '3.9.7'].map((release) => saidOf(findings, release))
      // where an older release goes on behind what stops the newest one, only how it goes on is said
      const sameAsNewest = here === newest || here!.startsWith('refuses')
      const title = `${file}: ${here}, ${JSON.stringify(server[i])}`
      expect({ refuses: here!.startsWith('refuses') }, title).toEqual({ refuses: server[i]!.end === 'exception' })
      if (sameAsNewest) expect(files[0]!.records, title).toBe(server[i]!.records)
      rmSync(file)
    }
  })
})

/** What the finding about the end of a log says that a release does; for a log without one it serves. */
function saidOf(findings: readonly Finding[], release: string): string {
  const ends = findings.filter(({ code }) => ENDS.has(code))
  expect(ends.length).toBeLessThan(2)
  const servers = (ends[0]?.evidence?.servers ?? { '3.4+': 'serves' }) as Servers
  return Object.entries(servers).find(([range]) => covers(range, release))![1]
}

/** Findings about where a log ends. */
const ENDS: ReadonlySet<string> = new Set(
  ['torn-tail', 'zero-hole', 'checksum', 'length', 'end-mark', 'undecodable', 'unknown-type', 'magic', 'header-short']
    .concat('junk-behind-end', 'empty')
    .map((name) => `log.${name}`),
)

function damage(bytes: Buffer, end: number, random: () => number): void {
  const at = Math.floor(random() * end)
  const length = Math.floor(random() * 40)
  const kind = Math.floor(random() * 6)
  if (kind === 0) bytes[at] = bytes[at]! ^ (1 << Math.floor(random() * 8))
  else if (kind === 1) bytes.fill(0, at, Math.min(end, at + length))
  else if (kind === 2) for (let i = at; i < Math.min(end, at + length); i++) bytes[i] = Math.floor(random() * 256)
  else if (kind === 3) bytes.fill(0, at)
  else if (kind === 4) bytes.copy(bytes, at, Math.floor(random() * end), end)
  else restamped(bytes, at, random)
}

/** A changed byte in the body of the record around `at`, with a fresh checksum: bodies that no server wrote. */
function restamped(bytes: Buffer, at: number, random: () => number): void {
  for (let start = 16; start + 13 < bytes.length;) {
    const length = bytes.readInt32BE(start + 8)
    const end = start + 12 + length
    if (length < 40 || end > bytes.length) return
    if (end > at) {
      const place = start + 40 + Math.floor(random() * Math.min(24, length - 28))
      bytes[place] = [0, 1, 0x7f, 0x80, 0xff, Math.floor(random() * 256)][Math.floor(random() * 6)]!
      bytes.writeUInt32BE(adler32(bytes, 1, start + 12, end), start + 4)
      return
    }
    start = end + 1
  }
}
