import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir, totalmem } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { deviceFacts, readMounts } from '../../../src/config/files/devices.ts'
import { readMachine } from '../../../src/hosts/machine.ts'
import { detect, localHardware } from '../../../src/operations/config/generate/detect.ts'
import { logDeviceFacts } from '../../../src/operations/config/generate/detected.ts'
import { latencyOf } from '../../../src/operations/config/generate/fsync.ts'
import { regenerator } from '../../helpers/commands/config-generate.ts'

const stage = mkdtempSync(join(tmpdir(), 'zkops-detect-'))
afterAll(() => rmSync(stage, { recursive: true }))
const { signal } = new AbortController()
const linux = process.platform === 'linux'

test('percentiles are measured values, and every sample is in a bucket', () => {
  const taken = [...Array.from({ length: 98 }, () => 0.3), 30, 150]
  const latency = latencyOf('/x', taken)
  expect(latency).toMatchObject({ samples: 100, p50Ms: 0.3, p90Ms: 0.3, p99Ms: 30, maxMs: 150 })
  const { histogram } = latency
  expect(histogram[0]).toEqual({ upToMs: 0.5, count: 98 })
  expect(histogram.at(-1)).toEqual({ upToMs: 256, count: 1 })
  expect(histogram.reduce((sum, { count }) => sum + count, 0)).toBe(100)
  expect(latencyOf('/x', [0.01]).histogram).toEqual([{ upToMs: 0.125, count: 1 }])
})

test('the fsync probe measures a directory and leaves no files', { tags: ['slow'], timeout: 30_000 }, async () => {
  const { fsync, findings } = await detect(stage, signal)
  expect(fsync!.samples).toBeGreaterThan(0)
  expect(fsync!.p50Ms).toBeLessThanOrEqual(fsync!.p99Ms)
  expect(findings.some(({ code }) => code === 'detect.fsync-slow')).toBe(fsync!.p99Ms > 20)
  expect(readdirSync(stage)).toEqual([])
})

test('a missing directory is reported', async () => {
  await expect(detect(join(stage, 'no'), signal)).rejects.toMatchObject({ code: 'input.missing' })
})

test.runIf(linux)('the detected resources match the system', async () => {
  const seen = await detect(undefined, signal)
  expect(seen.ramBytes).toBe(totalmem())
  const swap = /^SwapTotal:\s+(\d+) kB/m.exec(readFileSync('/proc/meminfo', 'utf8'))?.[1]
  expect(seen.swapBytes).toBe(Number(swap) * 1024)
  expect(seen.cores).toBeGreaterThanOrEqual(1)
  for (const { name, bytes } of seen.devices)
    expect(bytes).toBe(Number(readFileSync(`/sys/block/${name}/size`, 'utf8')) * 512)
  expect(seen.java?.version).toMatch(/^\d+/)
})

test('flags take precedence over detected facts', async () => {
  const facts = { ramBytes: 2 ** 30, cores: 7, logDevice: 'nvme', logDeviceBytes: 2 ** 40 } as const
  const { plan } = await regenerator({ detect: true, facts }).generate('1')
  expect(plan.base.facts).toMatchObject(facts)
})

test('directories that do not exist yet are on the disk of their parent', () => {
  const hardware = localHardware(join(stage, 'data'), join(stage, 'log'))
  expect(hardware.logDevice).toBe('shared')
  expect(hardware.ramBytes).toBeGreaterThan(2 ** 28)
})

test.runIf(linux)('tmpfs has no device type', () => {
  expect(localHardware('/', '/dev/shm/zookeeper-log').logDevice).toBe(null)
})

test.runIf(linux)('the script for members sees this machine as the local detection does', async () => {
  const executor = { id: 1, host: 'localhost', zone: null, config: null, exec: null, dataDir: null, dataLogDir: null }
  const directories = [join(stage, 'data'), '/dev/shm/zookeeper-log']
  const { cores, volumes } = await readMachine(executor, { pid: undefined, directories, signal })
  const { ramBytes: _, ...local } = localHardware(...directories)
  expect({ cores, ...logDeviceFacts(...volumes) }).toEqual(local)
  expect(volumes[0].disks).toEqual(deviceFacts(stage, readMounts()).disks)
})
