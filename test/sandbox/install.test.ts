import { mkdirSync, readdirSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { installRelease } from '../../src/sandbox/install.ts'
import { findMaven } from '../../src/sandbox/programs.ts'
import { noProgress } from '../../src/support/progress.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

afterEach(() => void vi.unstubAllEnvs())

/** Returns the directory of the releases in a new cache. */
function useMockMaven() {
  const [bin, cache] = [scratchDirectory(), scratchDirectory()]
  symlinkSync('/bin/true', join(bin, 'java'))
  writeFileSync(join(bin, 'mvn'), '#!/bin/sh\nsleep 0.1\nmkdir lib\n', { mode: 0o755 })
  vi.stubEnv('PATH', `${bin}:/bin:/usr/bin`)
  vi.stubEnv('ZKOPS_CACHE', cache)
  return join(cache, 'zookeeper')
}

test('one process can install a release twice at the same time (with a mock Maven)', async () => {
  const releases = useMockMaven()
  await Promise.all([1, 2].map(() => installRelease('3.8.6', { progress: noProgress })))
  expect(readdirSync(releases)).toEqual(['3.8.6'])
})

test('an installation removes old leftovers, but not the work of a process that it cannot see (with a mock Maven)', async () => {
  const releases = useMockMaven()
  const [inOtherContainer, leftover] = ['.installing-4194305-1-a', '.installing-4194305-1-b']
  for (const name of [inOtherContainer, leftover, '3.4.14']) mkdirSync(join(releases, name), { recursive: true })
  for (const name of [leftover, '3.4.14']) utimesSync(join(releases, name), 0, 0)
  await installRelease('3.8.6', { progress: noProgress })
  expect(readdirSync(releases)).toEqual([inOtherContainer, '3.4.14', '3.8.6'])
})

test('without a repository, the real Maven gives one cause and zkops the alternative', { tags: ['slow'] }, async () => {
  vi.stubEnv('ZKOPS_CACHE', scratchDirectory())
  const bin = scratchDirectory()
  writeFileSync(join(bin, 'mvn'), `#!/bin/sh\nexec ${findMaven()} -o -Dmaven.repo.local=. "$@"\n`, { mode: 0o755 })
  vi.stubEnv('PATH', `${bin}:${process.env.PATH}`)
  await expect(installRelease('3.8.6', { progress: noProgress })).rejects.toMatchObject({
    message: expect.stringMatching(/^Maven could not download ZooKeeper 3\.8\.6: [ -~]*offline mode[ -~]*$/),
    hint: expect.stringContaining('--zookeeper-home'),
  })
})
