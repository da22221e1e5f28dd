import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { syncSnapshot } from '../../../src/operations/log/repair/chain.ts'
import { creates, log, writeOldFile } from '../../helpers/builders/log.ts'
import { BASE, snapshot } from '../../helpers/builders/snapshot.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const SYNCED = 0x6_0000_002en

test.each([
  ['a member that began empty', [0n, SYNCED], 0n, SYNCED + 1n, SYNCED],
  ['two syncs without a write', [0n, SYNCED, 0x7_0000_0000n], 0n, 0x7_0000_0001n, 0x7_0000_0000n],
  ['a lost log after the sync', [0n, SYNCED, SYNCED + 9n], 0n, SYNCED + 10n, undefined],
  ['the lost first log of a standalone server', [0n, 9n], 0n, 10n, undefined],
  ['a gap without a snapshot', [0n], 0n, SYNCED, undefined],
])('finds the snapshot of a sync: %s', (_, snapshots, after, before, expected) => {
  expect(syncSnapshot(snapshots, after, before)).toBe(expected)
})

function purge(firstLogged: bigint) {
  const directory = join(scratchDirectory(), 'version-2')
  mkdirSync(directory)
  for (const zxid of [0n, SYNCED]) {
    writeOldFile(
      join(directory, `snapshot.${zxid.toString(16)}`),
      snapshot(BASE, { blocks: { digest: null, lastZxid: null } }),
    )
  }
  writeOldFile(join(directory, `log.${firstLogged.toString(16)}`), log(creates(3, firstLogged)))
  return zkops(['data', 'purge', directory, '--keep', '2', '--execute'])
}

test('the purge of a member that began empty succeeds in silence', async () => {
  const stdout = expect.stringContaining('(snapshot sync)')
  expect(await purge(SYNCED + 1n)).toMatchObject({ exitCode: 0, stdout, stderr: '' })
})

test('a blocked purge gives its reason on stderr', async () => {
  const stderr = expect.stringMatching(/^The purge failed: cannot purge up to snapshot\.0: .* zkops data doctor /)
  expect(await purge(SYNCED + 9n)).toMatchObject({ exitCode: 1, stderr })
})
