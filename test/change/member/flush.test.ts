/* A script named sync is a mock of a failing disk, and of the versions of that program. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { packagedScript } from '../../../src/net/remote/script.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const failWith = (error: string): string => `{ echo "${error}" >&2; exit 1; }`
const IO_ERROR = failWith("sync: error syncing 'file': Input/output error")

test.each([
  ['fails if the disk has refused the write', `[ $# = 0 ] || ${IO_ERROR}`, 1],
  ['fails if the file system has become read-only', `[ $# = 0 ] || ${failWith('sync: Read-only file system')}`, 1],
  ['fails with Rust coreutils, which flush the named file only with -d', `[ "$1" != -d ] || ${IO_ERROR}`, 1],
  ['falls back to a sync that takes no files', `[ $# = 0 ] || ${failWith('extra operand')}`, 0],
])('flush %s', (_, sync, expected) => {
  const directory = scratchDirectory()
  writeFileSync(join(directory, 'sync'), `#!/bin/sh\n${sync}\n`, { mode: 0o755 })
  const { status } = spawnSync('/bin/sh', ['-ec', `${packagedScript('owner')}\nflush file`], {
    env: { PATH: `${directory}:${process.env.PATH}` },
  })
  expect(status).toBe(expected)
})
