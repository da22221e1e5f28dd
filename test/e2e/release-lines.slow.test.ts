import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import type { Finding } from '../../src/support/finding.ts'
import { zkops } from '../helpers/cli/run.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'
import { recording } from '../helpers/fixtures/server-logs.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

const DATA = join(FIXTURES, '3.10.0/standalone/data')
const SERVER = ['--server', '1=zk1.example.org']

function config(...lines: readonly string[]): string {
  const file = join(scratchDirectory(), 'zoo.cfg')
  writeFileSync(file, ['dataDir=/zk/data', 'clientPort=2181', ...lines, ''].join('\n'))
  return file
}

async function json(...args: readonly string[]) {
  const { exitCode, stdout, stderr } = await zkops([...args, '--json'])
  const result = JSON.parse(stdout)
  return { exitCode, stderr, result, codes: (result.findings ?? []).map(({ code }: Finding) => code) as string[] }
}

describe('without a release', () => {
  test('commands keep 3.9 as their default', async () => {
    const { result } = await json('config', 'lint', config())
    expect(result.zookeeper).toBe('3.9')
    expect(result.verdicts.map(({ zookeeper }: { zookeeper: string }) => zookeeper).slice(-2)).toEqual(['3.9', '3.10'])
    const doctor = (await json('data', 'doctor', DATA)).result
    expect([doctor.prediction.server, doctor.evidence.releases.value]).toEqual(['3.9', ['3.10', '3.9']])
  })

  test('lint applies the rules of 3.10 to a file with one of its keys', async () => {
    const file = config('ssl.client.keyStore.type=PEM', 'admin.serverPort=8081')
    const { result, codes } = await json('config', 'lint', file)
    expect(result.zookeeper).toBe('3.10')
    expect(codes).toEqual(expect.arrayContaining(['config.release-inferred', 'config.admin-off']))
    expect(codes.filter((code) => /key/.test(code))).toEqual([])
    expect((await json('config', 'lint', file, '--zookeeper', '3.9')).codes).toContain('config.key-not-in-release')
  })
})

describe('keys of patch releases and of the Prometheus provider', () => {
  test.each([
    ['3.9.7', []],
    ['3.9.6', ['config.key-not-in-release']],
    ['3.9', ['config.patch-release']],
  ])('the multiRead limit for %s gives %j', async (release, expected) => {
    const { codes } = await json('config', 'lint', config('multiRead.maxOps=7'), '--zookeeper', release)
    expect(codes.filter((code) => /key|patch/.test(code))).toEqual(expected)
  })

  test('3.10 requires a port for the provider', async () => {
    const provider = 'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider'
    const accepted = async (release: string, ...lines: string[]) =>
      (await json('config', 'lint', config(provider, ...lines), '--zookeeper', release)).result.accepted
    expect([await accepted('3.9'), await accepted('3.10')]).toEqual([true, false])
    for (const key of ['httpPort', 'httpsPort'])
      expect(await accepted('3.10', `metricsProvider.${key}=7000`)).toBe(true)
    const { result } = await json('config', 'explain', 'metricsProvider.httpPort')
    expect(JSON.stringify(result)).toContain('"3.9":"7000","3.10":null')
    const converted = await json('config', 'convert', config(provider), '--zookeeper', '3.10', '--dry-run')
    expect(JSON.stringify(converted.result)).toContain('metricsProvider.httpPort')
  })
})

describe.each(['3.11', '4.0.1'])('the unknown release %s', (release) => {
  test('is read as 3.10, with a note', async () => {
    const lint = await json('config', 'lint', config(), '--zookeeper', release)
    expect([lint.result.zookeeper, lint.codes[0]]).toEqual(['3.10', 'config.newer-release'])
    const doctor = await json('data', 'doctor', DATA, '--zookeeper', release)
    expect([doctor.result.prediction.outcome, doctor.result.prediction.server, doctor.codes[0]]).toEqual([
      'serves',
      '3.10',
      'config.newer-release',
    ])
    for (const args of [
      ['explain', config()],
      ['diff', config(), config()],
    ]) {
      const { exitCode, result, stderr } = await json('config', ...args, '--zookeeper', release)
      expect([exitCode, result.zookeeper]).toEqual([0, '3.10'])
      expect(stderr).toContain(`ZooKeeper ${release} is newer`)
    }
  })

  test('is rejected by commands that write', async () => {
    const folder = scratchDirectory()
    const output = join(folder, 'out')
    const inventory = join(folder, 'zkops.yaml')
    writeFileSync(
      inventory,
      `ensembles:\n  prod:\n    zookeeper: ${release}\n    servers: [{id: 1, host: zk1.example.org}]\n`,
    )
    for (const args of [
      ['config', 'generate', '--profile', 'dev', ...SERVER, '--output', output, '--zookeeper', release],
      ['config', 'generate', '--profile', 'dev', '--inventory', inventory, '--output', output],
      ['config', 'convert', config(), '--output', output, '--zookeeper', release],
      ['data', 'repair', DATA, '--zookeeper', release, '--dry-run'],
      ['sandbox', 'install', release],
    ]) {
      const { exitCode, stderr } = await zkops(args)
      expect([exitCode, stderr], args.join(' ')).toEqual([2, expect.stringContaining('3.4 to 3.10')])
    }
    expect(existsSync(output)).toBe(false)
  })
})

test.each([
  ['3.10.0', '3.10.0', false],
  ['4.0.0', '3.10', true],
])('diagnose examines the files of a server that logs %s as %s', async (logged, release, isAssumed) => {
  const folder = scratchDirectory()
  cpSync(join(FIXTURES, '3.10.0/ensemble/server.1'), folder, { recursive: true })
  writeFileSync(join(folder, 'zk1.log'), recording('3.10.0', 'rolling-restart').zk1!.replaceAll('3.10.0', logged))
  const { result, codes } = await json('diagnose', folder)
  expect([result.directories[0].release, codes.includes('config.newer-release')]).toEqual([release, isAssumed])
})

test('an unquoted 3.10 in zkops.yaml generates files for 3.10, with the AdminServer', async () => {
  const folder = scratchDirectory()
  const [inventory, output] = [join(folder, 'zkops.yaml'), join(folder, 'out')]
  writeFileSync(inventory, 'ensembles:\n  prod:\n    zookeeper: 3.10\n    servers: [{id: 1, host: zk1.example.org}]\n')
  const generated = await zkops([
    'config',
    'generate',
    '--profile',
    'dev',
    '--inventory',
    inventory,
    '--output',
    output,
    '--with',
    'compose',
    '--execute',
  ])
  expect(generated.exitCode, generated.stderr).toBe(0)
  expect(readFileSync(join(output, '1/zoo.cfg'), 'utf8')).toMatch(/^admin\.enableServer=true$/m)
  expect(readFileSync(join(output, 'compose/compose.yaml'), 'utf8')).toMatch(/image: zookeeper:3\.10$/m)
})

test.each([
  [['admin.serverPort=8081'], 'true', false],
  [['admin.enableServer=yes'], 'true', false],
  [['admin.serverPort=8081', 'admin.enableServer=false'], 'false', false],
  [[], undefined, true],
])('a conversion of %j to 3.10 leaves admin.enableServer=%s', async (lines, value, warns) => {
  const file = config(...lines)
  const { codes } = await json('config', 'convert', file, '--zookeeper', '3.10', '--execute')
  expect(/^admin\.enableServer=(.*)$/m.exec(readFileSync(file, 'utf8'))?.[1]).toBe(value)
  expect(codes.includes('convert.admin-off')).toBe(warns)
})

test('the sandbox refuses to start 3.10 on Java 11 (mock java)', async () => {
  const home = scratchDirectory()
  mkdirSync(join(home, 'bin'))
  writeFileSync(join(home, 'bin/java'), '#!/bin/sh\necho \'openjdk version "11.0.23" 2024-04-16\' >&2\n', {
    mode: 0o755,
  })
  const env = { JAVA_HOME: home, XDG_STATE_HOME: join(home, 'state'), ZKOPS_CACHE: join(home, 'cache') }
  const { stdout } = await zkops(['sandbox', 'up', '--zookeeper', '3.10', '--json'], { env })
  expect(JSON.parse(stdout).error).toMatchObject({
    code: 'environment.java',
    message: `ZooKeeper 3.10.0 requires Java 17 or later, but ${home}/bin/java is Java 11`,
  })
})
