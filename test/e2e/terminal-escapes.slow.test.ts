/* Formats for programs keep control characters, but never hand them to a terminal. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { create, log, writeOldFile } from '../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../helpers/builders/snapshot.ts'
import { zkopsInPty } from '../helpers/cli/pty.ts'
import { zkops } from '../helpers/cli/run.ts'

const HOSTILE = 'größe\x1b]0;owned\x07\r\u009b2J\u202e'
const folder = mkdtempSync(join(tmpdir(), 'zkops-escapes-'))
writeOldFile(join(folder, 'log.1'), log([create(1n, `/${HOSTILE}`, HOSTILE)]))
writeOldFile(join(folder, 'snapshot.1'), snapshot([...BASE, node(`/${HOSTILE}`, { data: HOSTILE })]))
afterAll(() => rmSync(folder, { recursive: true }))

test.each(['log dump log.1 --format csv', 'log dump log.1 --format toolkit', 'snapshot dump snapshot.1 --format csv'])(
  '%s',
  async (line) => {
    const args = [...line.split(' '), '--no-progress']
    expect((await zkops(args, { cwd: folder })).stdout).toContain(HOSTILE)
    const terminal = zkopsInPty(args, { cwd: folder })
    expect((await terminal.end).code).toBe(0)
    expect(terminal.output()).toContain(String.raw`größe\x1b]0;owned\x07\r\x9b2J\u202e`)
    expect(terminal.output()).not.toContain('\x1b]')
  },
)
