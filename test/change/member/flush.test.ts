/* A script named sync stands in for a failing disk, and for a sync that takes no files. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { packagedScript } from '../../../src/net/remote/script.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

test.each([
  ['put', 'flush'],
  ['swap', 'sync_paths'],
])('%s.sh reports a write that the disk has refused', (script, flush) => {
  const directory = scratchDirectory()
  const statusAfter = (error: string) => {
    writeFileSync(join(directory, 'sync'), `#!/bin/sh\n[ $# = 0 ] || { echo "${error}" >&2; exit 1; }\n`, {
      mode: 0o755,
    })
    return spawnSync('/bin/sh', ['-ec', `${packagedScript(script)}\n${flush} file`], { env: { PATH: directory } })
      .status
  }
  expect([statusAfter('error syncing file: Input/output error'), statusAfter('extra operand')]).toEqual([1, 0])
})
