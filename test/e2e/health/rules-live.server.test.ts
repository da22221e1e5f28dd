import { appendFileSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import type { ForecastResult } from '../../../src/operations/health/forecast/forecast.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { health, SKIP_LOAD_RULES } from '../../helpers/commands/health-check.ts'
import { scenarioReleases } from '../../helpers/runner/sample.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

/* What rules need beyond mntr, on real servers. */

const LINES = scenarioReleases(['3.5', '3.6', '3.7', '3.8', '3.9', '3.10'], ['3.9'])

describe.each(LINES)('%s', (zookeeper) => {
  test('heap, clients, the configuration file, and a forecast from the state', async () => {
    await using server = await startEnsemble({
      zookeeper,
      members: 0,
      adminServer: true,
      properties: { maxClientCnxns: 40 },
    })
    const folder = mkdtempSync(join(tmpdir(), 'zkops-rules-'))
    const [{ config, clientPort, adminPort }] = server.status.servers as [(typeof server.status.servers)[0]]
    const ports = `{client: ${clientPort}, admin: ${adminPort}}`
    const inventory = join(folder, 'zkops.yaml')
    writeFileSync(inventory, `ensembles:\n  one:\n    servers:\n      - {id: 0, host: 127.0.0.1, ports: ${ports}}\n`)
    const state = ['--state', join(folder, 'state.json')]
    // Only the AdminServer reports the heap, and four-letter commands take over after a third of the timeout.
    const patient = ['--timeout', '60s']
    const first = await health(['--inventory', inventory, '--local', ...state, ...patient, ...SKIP_LOAD_RULES])
    expect(first).toMatchObject({ status: 'ok', codes: [] })
    const value = (name: string) => first.result.metrics.find((metric) => metric.name === name)?.value
    expect(value('heap_max')).toBeGreaterThan(2 ** 24)
    expect(value('heap_used')).toBeLessThanOrEqual(value('heap_max')!)

    const sockets = await Promise.all(Array.from({ length: 34 }, () => idleClient(clientPort)))
    const crowded = await health(['--inventory', inventory, '--only', 'client-connections'])
    expect(crowded.codes).toEqual(['health.client-connections 0'])
    for (const socket of sockets) socket.destroy()

    const original = readFileSync(config, 'utf8')
    appendFileSync(config, '\ntickTime=3000\n')
    const later = new Date(Date.now() + 120_000)
    utimesSync(config, later, later)
    const changed = await health(['--inventory', inventory, '--local', ...state, ...patient, ...SKIP_LOAD_RULES])
    expect(changed.codes).toEqual(['health.file-differs 0', 'health.restart-pending 0'])
    expect(changed.result.findings[0]!.message).toMatch(/tickTime \(running \d+, file 3000\)/)
    writeFileSync(config, `# Restored.\n${original}`)
    utimesSync(config, later, later)
    const restored = await health(['--inventory', inventory, '--local', ...state, ...patient, ...SKIP_LOAD_RULES])
    expect(restored.result.findings.map(({ code }) => code)).not.toContain('health.restart-pending')

    const { exitCode, stdout, stderr } = await zkops([
      'health',
      'forecast',
      '--inventory',
      inventory,
      ...state,
      ...patient,
      '--json',
    ])
    const result = JSON.parse(stdout) as ForecastResult
    expect({ exitCode, kind: result.basis?.kind }, stderr).toEqual({ exitCode: 0, kind: 'state' })
    await expectValid('health-forecast', result)
    expect(result.forecasts.map(({ what }) => what)).toEqual(['zxid', 'heap'])
    rmSync(folder, { recursive: true })
  })
})

/** A connection without a session, as a client has it that hangs. */
function idleClient(port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: '127.0.0.1', port }, () => resolve(socket))
    socket.on('error', reject)
  })
}
