/* Incidents on real servers. They share one ensemble, so each diagnosis also sees the earlier, repaired ones. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { deployEnsemble, type HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import { DATA, HOST_INCIDENTS, type IncidentName, LOG_DISK, provoke } from '../../helpers/hosts/incidents.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'

describeOnHosts('diagnose --collect', () => {
  let ensemble: HostEnsemble
  let bundles = 0
  beforeAll(async () => {
    ensemble = await deployEnsemble({ properties: { 'ssl.keyStore.password': 'open-sesame' } })
  }, 600_000)
  afterAll(() => ensemble?.[Symbol.asyncDispose]())

  /** Also checks that the saved bundle gives the same result, except for the commands that need the inventory. */
  async function diagnosis(): Promise<DiagnoseResult> {
    const file = `bundle-${++bundles}.tar.gz`
    const collected = await ensemble.zkops(`diagnose --ensemble prod --collect --since 2h --save ${file} --json`)
    const saved = await ensemble.zkops(`diagnose ${file} --json`)
    const withoutCommands = ({ exitCode, stdout }: typeof saved) => [
      exitCode,
      JSON.parse(stdout, (key, value) => {
        if (/^(next|nextHost|command|manual)$/.test(key)) return undefined
        return key === 'remedy' ? value.replace(/ --ensemble prod| --member \w+/g, '') : value
      }),
    ]
    expect(withoutCommands(collected)).toEqual(withoutCommands(saved))
    await expectValid('diagnose', JSON.parse(collected.stdout))
    return JSON.parse(collected.stdout)
  }

  test('finds no fault in a healthy ensemble, changes nothing, and saves no password', async () => {
    const host = ensemble.host(1)
    const logins = (): Promise<string> => host.must('grep -c Accepted /var/log/sshd.log || true')
    const before = await logins()
    expect((await ensemble.zkops('diagnose --ensemble prod')).stdout).toContain(
      'zkops diagnose --collect --ensemble prod',
    )
    expect(await logins()).toBe(before)

    await host.must('touch /run/before')
    const { findings, servers, collections } = await diagnosis()
    expect(findings.filter(({ severity, source }) => severity !== 'info' && source !== 'health')).toEqual([])
    expect(servers.map(({ id, role }) => [id, role])).toEqual(ensemble.ids.map((id) => [id, 'quorum']))
    expect(collections![0]!.members[0]).toMatchObject({
      process: 'running',
      answered: true,
      clockOffsetMs: 0,
      problems: [],
      jvmFlags: expect.arrayContaining(['-Xmx128m']),
      disks: [{ directory: DATA }, { directory: LOG_DISK }],
    })
    // The transaction log is left out, because the health check opens a session.
    expect(await host.must(`find /etc/zookeeper /root /tmp ${DATA} -newer /run/before`)).toBe('')

    const listing = await ensemble.operator.must('cd /home/admin; stat -c %a bundle-1.tar.gz; tar tzf bundle-1.tar.gz')
    const names = 'zoo.cfg java.env myid currentEpoch acceptedEpoch data-files.txt logs/journal.log'.split(' ')
    expect(listing.split('\n')).toEqual(expect.arrayContaining(['600', ...names.map((name) => `server-3/${name}`)]))
    const contents = await ensemble.operator.must('tar xzOf /home/admin/bundle-1.tar.gz')
    expect(contents).toContain('snapshot.0')
    expect(contents).not.toContain('open-sesame')
  })

  // The recorded pairs of test/operations/diagnose/pairs.test.ts cover all incidents in the gate.
  const names = FULL ? (Object.keys(HOST_INCIDENTS) as IncidentName[]) : (['owned-by-root'] as const)
  test.each(names)('names the incident %s first', async (name) => {
    const { expected, repair } = await provoke(ensemble, name)
    try {
      const { findings, cause } = await diagnosis()
      const report = findings.slice(0, 8).map(({ severity, code, message }) => `${severity} ${code}: ${message}`)
      expect(findings[0], report.join('\n')).toMatchObject(expected)
      expect(cause).toBe(expected.code)
    } finally {
      await repair()
    }
  })
})
