/* The jobs for containers. The target is made up; compose-guide.hosts.test.ts runs the jobs under cron and systemd. */
import { userInfo } from 'node:os'
import { expect, test } from 'vitest'
import { memberLine, newMembers } from '../../../src/config/profiles/members.ts'
import { releaseFor } from '../../../src/config/release.ts'
import { engineJobs } from '../../../src/operations/config/generate/installed/engine-jobs.ts'

const ENSEMBLE = { name: 'shop', members: newMembers(['1=zk1', '2=zk2'].map(memberLine)), release: releaseFor('3.9') }

function jobs(file: string, request = {}) {
  const target = { source: { kind: 'inventory', file }, ensemble: 'main' }
  const options = { extras: ['cron', 'timer'], backup: { repo: '/srv/b' }, target, sudo: false, output: 'out' }
  return engineJobs({ ...options, ...request }, ENSEMBLE)
}

test('every job runs as this user, and names the inventory by its absolute path', () => {
  const files = jobs('my app/zkops.yaml').files.filter(({ name }) => !name.endsWith('.timer'))
  expect(files).toHaveLength(10)
  for (const { name, text } of files) {
    expect(text).toMatch(new RegExp(`^(User=|(\\S+ ){5})${userInfo().username}\\b`, 'm'))
    if (!name.includes('expire'))
      expect(text).toContain(`--inventory '${process.cwd()}/my app/zkops.yaml' --ensemble main`)
  }
})

test('--jobs health writes no job that deletes anything', () => {
  const { files } = jobs('/zkops.yaml', { extras: ['cron'], jobs: ['health'], backup: undefined })
  expect(files.map(({ name }) => name)).toEqual(['cron/zkops-health-shop'])
})

test('a path that cron would cut off is refused', () => {
  expect(() => jobs('/100%/zkops.yaml')).toThrow('cannot use "/100%/zkops.yaml" in a job')
})
