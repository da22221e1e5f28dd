/* A script named sync stands in for a failing disk, and for a sync that takes no files. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { packagedScript } from '../../../src/net/remote/script.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

test('flush reports a write that the disk has refused', () => {
  const directory = scratchDirectory()
  const statusAfter = (error: string) => {
    writeFileSync(join(directory, 'sync'), `#!/bin/sh\n[ $# = 0 ] || { echo "${error}" >&2; exit 1; }\n`, {
      mode: 0o755,
    })
    return spawnSync('/bin/sh', ['-ec', `${packagedScript('owner')}\nflush file`], {
      env: { PATH: `${directory}:${process.env.PATH}` },
    }).status
  }
  expect([statusAfter('error syncing file: Input/output error'), statusAfter('extra operand')]).toEqual([1, 0])
})
