/* What generated files expose or can lose. other-user.hosts.test.ts meets the running servers. */
import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { loadMember } from '../../../src/config/files/load.ts'
import { reliesOnPurgeJob } from '../../../src/config/purge-job.ts'
import { lintConfigs } from '../../../src/operations/config/lint.ts'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import { regenerator } from '../../helpers/commands/config-generate.ts'
import { covering } from '../../helpers/runner/sample.ts'

const PROFILES = ['dev', 'small', 'medium', 'large', 'observer', 'cross-dc']
const DEPLOYMENTS = [[], ['compose'], ['kubernetes']] as const
const SUPERUSER = { user: 'super', password: 'secret' }
const settingIn = (text: string, key: string) => new RegExp(`^ *${key}=(.*)`, 'm').exec(text)?.[1]

describe('the AdminServer', () => {
  const cases = PROFILES.flatMap((profile) => DEPLOYMENTS.map((extras) => ({ profile, extras })))

  test.each(covering(cases, ({ profile, extras }) => [profile, extras]))(
    'of $profile with $extras hands out neither the tree nor a secret',
    async ({ profile, extras }) => {
      const { generate, read } = regenerator({ profile, extras })
      const settings = () => {
        const text = read(extras[0] === 'kubernetes' ? 'kubernetes/configmap.yaml' : '1/zoo.cfg')
        return ['enableServer', 'snapshot.enabled', 'restore.enabled'].map((key) => settingIn(text, `admin.${key}`))
      }
      await generate('1')
      expect(settings()).toEqual(['true', 'false', 'false'])
      await generate('1', { set: ['ssl.trustStore.password=x'] })
      expect(settings()).toEqual(['false', 'false', 'false'])
    },
  )

  test('of 3.8 stays closed after an upgrade, without a finding before', async () => {
    const { generate, read } = regenerator({ zookeeper: '3.8' })
    const { finding } = await generate('1')
    expect(settingIn(read('1/zoo.cfg'), 'admin.snapshot.enabled')).toBe('false')
    expect(finding('config.key-not-in-release')).toBeUndefined()
  })

  test('is disabled for a secret that an adopted member keeps', async () => {
    const { generate, read } = regenerator()
    const zooCfg = 'dataDir=/data\nclientPort=2181\nssl.trustStore.password=x\n'
    await generate('1', { adopted: new Map([[1n, loadMember('/conf/zoo.cfg', Buffer.from(zooCfg)).member]]) })
    expect(settingIn(read('1/zoo.cfg'), 'admin.enableServer')).toBe('false')
  })

  test('stays on if --set says so, and the plan reports the secret', async () => {
    const { generate, read } = regenerator({ superuser: SUPERUSER, set: ['admin.enableServer=true'] })
    const { finding } = await generate('1')
    expect(settingIn(read('1/zoo.cfg'), 'admin.enableServer')).toBe('true')
    expect(finding('config.admin-secrets')?.message).toContain('superDigest')
  })
})

describe('a secret', () => {
  test('of --set stays out of the process list', async () => {
    const { generate, read } = regenerator({ set: ['zookeeper.ssl.trustStore.password=Kst0re'] })
    await generate('1')
    expect(read('1/java.env')).not.toContain('Kst0re')
    expect(settingIn(read('1/zoo.cfg'), 'ssl.trustStore.password')).toBe('Kst0re')
  })

  test('is refused in a JVM flag', async () => {
    const { generate } = regenerator({ jvmFlags: ['-Dzookeeper.ssl.keyStore.password=Kst0re'] })
    await expect(generate('1')).rejects.toMatchObject({
      code: 'usage',
      message: expect.not.stringContaining('Kst0re'),
      hint: 'Pass --set ssl.keyStore.password=VALUE.',
    })
  })

  test('makes the files of the pods a Secret', async () => {
    const { generate, read } = regenerator({ extras: ['kubernetes'], superuser: SUPERUSER })
    await generate('1')
    const manifest = parse(read('kubernetes/configmap.yaml'))
    expect([manifest.kind, manifest.data]).toEqual(['Secret', undefined])
    expect(manifest.stringData['zoo.cfg']).toContain('superDigest')
    const { volumes } = parse(read('kubernetes/statefulset.yaml')).spec.template.spec
    expect(volumes).toEqual([{ name: 'files', secret: { secretName: 'orders' } }])
  })

  test('is refused with a template that cannot mount a Secret', async () => {
    const { generate, eject } = regenerator({ extras: ['kubernetes'] })
    eject('kubernetes/statefulset.yaml', (text) => text.replace(/configMap:\s+name: .*/, 'configMap: {name: files}'))
    expect((await generate('1', { superuser: SUPERUSER })).refused?.code).toBe('generate.secret-in-configmap')
    expect((await generate('1')).refused).toBeNull()
  })
})

describe('a member has either autopurge or the purge job', () => {
  const installation = { units: new Map() }

  test.each([
    ['no scheduler', {}, false],
    ['cron', { extras: ['cron'] }, true],
    ['timers', { extras: ['timer'] }, true],
    ['only health jobs', { extras: ['cron'], jobs: ['health'] }, false],
    ['containers', { extras: ['cron', 'compose'] }, false],
    ['--install', { extras: ['cron'], ...installation }, false],
    ['--install with the job', { extras: ['cron'], jobs: ['purge'], ...installation }, true],
  ] as const)('%s', async (_, options, hasJob) => {
    const { generate, read, output } = regenerator(options)
    const { plan, finding } = await generate('1')
    expect(settingIn(read('1/zoo.cfg'), 'autopurge.purgeInterval')).toBe(hasJob ? '0' : '1')
    expect(JSON.stringify(plan.steps).includes('zkops-purge')).toBe(hasJob)
    expect(reliesOnPurgeJob(loadMember(`${output}/1/zoo.cfg`).member)).toBe(hasJob)

    const { signal } = new AbortController()
    const { findings } = await lintConfigs({
      paths: [output],
      checkFiles: false,
      resolve: false,
      detect: false,
      signal,
    })
    expect([finding('config.no-autopurge'), findings.find(({ code }) => code === 'config.no-autopurge')]).toEqual([
      undefined,
      undefined,
    ])
  })

  test('the job runs every hour, as the disks are sized for', async () => {
    const { generate, read } = regenerator({ extras: ['cron', 'timer'] })
    await generate('1')
    expect(read('1/zkops-purge')).toMatch(/^0 \* \* \* \* zookeeper zkops data purge /m)
    expect(read('1/zkops-purge.timer')).toContain('OnCalendar=hourly')
  })

  test('a joiner, which gets no job, has autopurge', async () => {
    const { generate, output, read } = regenerator({ extras: ['cron'], superuser: SUPERUSER })
    await generate('123')
    const joiner = `config joiner --id 4 --server zk4 --from ${output} --zookeeper 3.9 --output ${output}/new --execute`
    expect(await zkopsInProcess(joiner.split(' '))).toMatchObject({ exitCode: 0 })
    expect(settingIn(read('new/zoo.cfg'), 'autopurge.purgeInterval')).toBe('1')
  })
})

test('a run without the directory flags keeps the directories of the replaced files', async () => {
  const { output, read } = regenerator()
  const generate = (flags: string) =>
    zkopsInProcess(`config generate --profile small --server zk1 --output ${output} --execute ${flags}`.split(' '))
  await generate('--data-dir /big/zk --log-dir /ssd/zk')
  expect(await generate('--set syncLimit=6')).toMatchObject({ exitCode: 0 })
  const settings = ['dataDir', 'dataLogDir', 'syncLimit'].map((key) => settingIn(read('1/zoo.cfg'), key))
  expect(settings).toEqual(['/big/zk', '/ssd/zk', '6'])
})
