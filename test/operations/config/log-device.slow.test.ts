/* Lint and --detect on the same directories. The devices are MOCKS, because a test cannot create LVM volumes. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { DeviceFacts } from '../../../src/config/files/devices.ts'
import { planGenerate } from '../../../src/operations/config/generate/generate.ts'
import { lintConfigs } from '../../../src/operations/config/lint.ts'

const devices = vi.hoisted(() => new Map<string, Partial<DeviceFacts>>())
vi.mock(import('../../../src/config/files/devices.ts'), async (original) => {
  const real = await original()
  const deviceFacts: typeof real.deviceFacts = (place, mounts) => ({
    ...real.deviceFacts(place, mounts),
    ...devices.get(basename(place)),
  })
  return { ...real, deviceFacts }
})

const SHARED = ['generate.log-device-shared', 'config.log-device']
const UNKNOWN = ['generate.log-device-unknown']

test.each<[string, string, Partial<DeviceFacts>, string[]]>([
  ['one file system', 'log', { device: 1, disks: ['sda'] }, SHARED],
  ['two volumes of one disk', 'log', { device: 2, disks: ['sda'] }, SHARED],
  ['a directory that is not created yet', 'log/new', { device: 2, disks: ['sda'] }, SHARED],
  ['a mirror that includes the data disk', 'log', { device: 2, disks: ['sdb', 'sda'] }, SHARED],
  ['another disk', 'log', { device: 2, disks: ['sdb'] }, []],
  ['another disk, mounted inside dataDir', 'data/log', { device: 2, disks: ['sdb'] }, []],
  ['a virtio disk', 'log', { device: 2, disks: ['vdb'], rotational: null }, UNKNOWN],
  ['a file system without a disk', 'log', { device: 2, disks: [], rotational: null }, UNKNOWN],
])('%s', async (_, logPath, log, expected) => {
  const root = mkdtempSync(join(tmpdir(), 'zkops-log-device-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  process.env.XDG_CONFIG_HOME = root
  for (const path of ['data', logPath.replace('/new', '')]) mkdirSync(join(root, path))
  devices.set('data', { device: 1, disks: ['sda'] }).set('log', { rotational: false, ...log })
  const { change } = planGenerate({
    profile: 'small',
    servers: ['1=127.0.0.1'],
    zookeeper: undefined,
    output: join(root, 'out'),
    facts: {},
    dataDir: join(root, 'data'),
    logDir: join(root, logPath),
    confDir: join(root, 'out/1'),
    zookeeperHome: '/zk',
    set: [],
    detect: true,
    name: 'zk',
    extras: [],
  })
  await change.apply()
  const checks = { checkFiles: true, resolve: false, detect: false, signal: new AbortController().signal }
  const lint = await lintConfigs({ paths: [join(root, 'out/1')], zookeeper: '3.9', ...checks })
  const found = [...change.findings, ...lint.findings].filter(({ code }) => /log-device(-shared|-unknown)?$/.test(code))
  expect(found.map(({ code }) => code)).toEqual(expected)
  expect(JSON.stringify(found)).not.toContain('--detect')
})
