/* Repositories that release 88ee3d32 wrote while real servers were rolled back (scripts/stored-fixtures/rollbacks.ts). */
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import { backup, restored } from '../../helpers/commands/backup.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

type Facts = Record<'old' | 'current', { readonly zxid: string; readonly timeMs: number }>

function stored(name: string): Facts & { readonly repo: string } {
  const [fixture, repo] = [join(FIXTURES, `stored/backup-1-${name}`), join(scratchDirectory(), 'repo')]
  cpSync(fixture, repo, { recursive: true })
  return { repo, ...JSON.parse(readFileSync(`${fixture}.json`, 'utf8')) }
}

test('confirmed writes that a later epoch discarded are restorable', async () => {
  const { repo, old } = stored('lost-writes-3.8.6')
  expect(await restored(repo, old.zxid)).toEqual(['base', 'old'])
  expect(await restored(repo, new Date(old.timeMs).toISOString())).toEqual(['base', 'old'])
  expect(await restored(repo)).toEqual(['base', 'new'])
  const listed = await backup('ls', repo)
  await expectValid('backup-ls', listed.json)
  expect(listed).toMatchObject({
    codes: ['backup.rolled-back'],
    json: { timelines: [{ discarded: [], abandoned: [{}] }] },
  })
  expect((await backup('verify', repo)).json.verdict).toBe('valid')
  const history = (...args: string[]) => zkopsInProcess(['log', 'history', '/old/n59', '--repo', repo, ...args])
  const [, flag = ''] = /Pass (--to-zxid \w+)/.exec(JSON.stringify(await history())) ?? []
  expect((await history(...flag.split(' '))).stdout).toContain(old.zxid)
  await backup('expire', repo, '--keep-for', `${Date.now() - old.timeMs + 60_000}ms`, '--execute')
  expect(await restored(repo, old.zxid)).toEqual(['base', 'old'])
})

describe.each(['3.5.10', '3.8.6'])('transactions that were appended to another branch of %s', (release) => {
  test('are never restored as a mixture', async () => {
    const { repo, old, current } = stored(`reused-zxids-${release}`)
    const { json } = await backup('restore', repo, '--output', `${repo}-out`, '--dry-run')
    expect(json.refused.why).toContain('rolled back')
    expect(await restored(repo, current.zxid, '--accept-loss')).toBe('refused.not-restorable')
    expect(await restored(repo, old.zxid)).toEqual(['base', 'old'])
  })

  test('are reported by verify', async () => {
    const { exitCode, codes } = await backup('verify', stored(`reused-zxids-${release}`).repo)
    expect({ exitCode, codes }).toEqual({ exitCode: 1, codes: ['backup.mixed-branches', 'backup.not-restorable'] })
  })
})
