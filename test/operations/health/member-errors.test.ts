/* An unexpected error on one member is a finding about it. The members are mocks, and the errors are injected. */
import { readFileSync, writeFileSync } from 'node:fs'
import { afterEach, expect, test, vi } from 'vitest'
import * as backupStatus from '../../../src/backup/status.ts'
import * as preflight from '../../../src/ensemble/preflight/judge.ts'
import * as surveyParser from '../../../src/hosts/survey/parse.ts'
import { backupFacts } from '../../../src/operations/health/backup.ts'
import { checkCertificates } from '../../../src/operations/health/certs/check.ts'
import { checkHealth } from '../../../src/operations/health/check.ts'
import * as configFacts from '../../../src/operations/health/config-facts.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { ExecMember } from '../../helpers/mocks/exec-member.ts'
import { fakeMember, fakeResponses } from '../../helpers/mocks/fake-member.ts'

afterEach(() => vi.restoreAllMocks())

const { signal } = new AbortController()
const fail = (): never => {
  throw new RangeError('odd input')
}
const warningAbout = (code: string) =>
  expect.objectContaining({ code, severity: 'warning', member: '1', message: expect.stringContaining('odd input') })

function targetOf({ inventory, config }: ExecMember) {
  writeFileSync(inventory, readFileSync(inventory, 'utf8').replace('{id: 1,', `{id: 1, config: ${config},`))
  return findTarget({ inventory })
}

test.each([
  ['parsing the survey', surveyParser, 'parseSurvey', 'health.exec-failed'],
  ['reading zoo.cfg', configFacts, 'configFacts', 'health.exec-failed'],
  ['the preflight', preflight, 'judgeMember', 'health.next-start'],
])('health check reports an error in %s', async (_, module, step, code) => {
  await using server = await fakeMember({ kind: 'words', words: fakeResponses({ id: 1, mode: 'leader', zxid: '0x9' }) })
  using member = new ExecMember({ clientPort: server.port })
  vi.spyOn(module, step).mockImplementationOnce(fail)
  const selection = { only: ['next-start'], skip: [], server: 1, warn: [], critical: [] }
  const options = { ...selection, state: `${member.root}/state`, local: undefined, splayMs: 0, signal }
  const { findings } = await checkHealth({ ...options, live: await targetOf(member) })
  expect(findings).toContainEqual(warningAbout(code))
})

test('health certs warns about a host that cannot be read', async () => {
  await using server = await fakeMember({ kind: 'words', words: {} })
  using member = new ExecMember({ clientPort: server.port })
  vi.spyOn(surveyParser, 'parseSurvey').mockImplementationOnce(fail)
  const options = { credentials: {}, files: [], quorumTls: false, warnMs: 0, criticalMs: 0, signal }
  const { findings } = await checkCertificates({ ...options, live: await targetOf(member) })
  expect(findings).toContainEqual(warningAbout('certs.store-unknown'))
})

test('an error in a backup repository makes only its age unknown', async () => {
  vi.spyOn(backupStatus, 'backupStatus').mockImplementationOnce(fail)
  expect((await backupFacts({ repo: 'backups' }, 60_000, signal)).problem).toContain('odd input')
})
