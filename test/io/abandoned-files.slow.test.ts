import { readdirSync, readlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { createArrivingFile } from '../../src/io/arriving-file.ts'
import { openAt, openSource } from '../../src/io/byte-source.ts'
import { deferredFiles } from '../../src/io/deferred-files.ts'
import { collectGarbage } from '../../src/support/collect-garbage.ts'
import { attempt } from '../../src/support/errors.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

const CONTENT = Buffer.from('abcdefghijklmnop')
const PATIENT = { timeout: 30_000 }
const { signal } = new AbortController()

const OPENERS = {
  'a plain file': (file) => {
    writeFileSync(file, CONTENT)
    return openSource(file)
  },
  'a gzip file': (file) => {
    writeFileSync(file, gzipSync(CONTENT))
    return openSource(file)
  },
  'a reopened file': (file) => {
    writeFileSync(file, CONTENT)
    return openAt(file, 0, signal)
  },
  'a file that has arrived': async (file) => {
    const arriving = createArrivingFile(file, signal, CONTENT.length)
    onTestFinished(arriving.unregister)
    await arriving.fill(Readable.from([CONTENT]), () => {})
    return deferredFiles.get(file).arriving()
  },
}

function openFilesAfterCollection() {
  collectGarbage()
  return readdirSync('/proc/self/fd').map((fd) => attempt(() => readlinkSync(`/proc/self/fd/${fd}`)))
}

/** Keeps only `read`, as some readers do, and never closes the source. */
async function readAndAbandon(file, open) {
  const { read } = await open(file)
  await expect.poll(openFilesAfterCollection, PATIENT).toContain(file)
  const into = Buffer.alloc(4)
  expect(into.toString('latin1', 0, await read(into))).toBe('abcd')
}

// Node 26 reports the collection of an open file as an uncaught exception, which fails the run.
test.each(Object.entries(OPENERS))('%s is closed once its reader is gone', async (_, open) => {
  const file = join(scratchDirectory(), 'input')
  await readAndAbandon(file, open)
  await expect.poll(openFilesAfterCollection, PATIENT).not.toContain(file)
})
