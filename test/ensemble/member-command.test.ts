import { expect, test } from 'vitest'
import { completeResult } from '../../src/cli/advice/complete.ts'
import { memberCommand } from '../../src/ensemble/member-command.ts'
import { purgeRemedy } from '../../src/operations/health/host-remedies.ts'
import { bundle } from '../helpers/builders/bundle.ts'
import { RUNS } from '../helpers/cli/invocation.ts'
import { diagnoseFiles, recording } from '../helpers/fixtures/server-logs.ts'

const servers = [1, 2, 3].map((id) => ({ id, exec: id === 3 ? null : 'ssh {host}' }))

test.each([
  [3, 2, 2],
  [3, 3, undefined],
  [3, null, undefined],
  [1, 0, 1],
  [1, null, 1],
  [1, 2, undefined],
])('of %i listed servers, the one that reports the id %s is --member %s', (count, id, member) => {
  const command = memberCommand('data seed', { servers: servers.slice(0, count) }, id)
  expect(command).toBe(member && `zkops data seed --member ${member}`)
})

test('a health check advises a purge through exec for a member that is down', () => {
  const member = { address: { id: 2, host: 'zk2' }, answer: null }
  expect(purgeRemedy('', member, { local: new Map(), expected: { target: { servers } } })).toMatch(
    /run: zkops data purge --keep 3 --dry-run --member 2$/,
  )
})

test.each(['/logs/zk.log', 'docker logs', 'kubectl logs'])(
  'a start failure in %s leads to a repair',
  async (source) => {
    const failed = Object.values(recording('3.9.5', 'epoch-unreadable')).find((log) => log.includes('abnormally'))!
    const logs = [{ file: 'server-2/logs/zk.log', source, timeZone: 'UTC', truncated: false, older: false }]
    const files = bundle({ member: { logs, answered: false }, files: { 'server-2/logs/zk.log': failed } })
    const { findings } = await diagnoseFiles(files, { collected: { servers } })
    const { next, nextHost, remedy } = completeResult(findings, RUNS.inventory).find(
      ({ code }) => code === 'data.epoch-unreadable',
    )!
    const hold = source === 'kubectl logs' ? ' --hold' : ''
    expect([next, nextHost]).toEqual([`zkops data repair --ensemble prod --member 2${hold}`, undefined])
    expect(remedy).toContain('"zkops data repair --ensemble prod --member 2')
  },
)
