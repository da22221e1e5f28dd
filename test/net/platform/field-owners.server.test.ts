/* The patches of a hold and its release, on a real API server. No pods run: test/e2e/hosts/hold.hosts.test.ts has those. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { holdSteps } from '../../../src/net/platform/pod-hold.ts'
import { podSetOf } from '../../../src/net/platform/pod-set.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { startApiServer } from '../../helpers/programs/kube-apiserver.ts'

const labels = { app: 'zk' }

/** A chart's StatefulSet. Each revision changes the fields that a hold patches. */
function chart(revision: number) {
  const livenessProbe = { exec: { command: ['ruok'] }, timeoutSeconds: revision }
  const containers = [{ name: 'zk', image: 'zk', command: [`start-${revision}`], livenessProbe }]
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'zk' },
    spec: {
      selector: { matchLabels: labels },
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: revision } },
      template: { metadata: { labels }, spec: { containers } },
    },
  }
}

test.runIf(FULL)('a server-side apply works after a hold', { timeout: 600_000 }, async () => {
  const cwd = scratchDirectory()
  const api = await startApiServer(cwd)
  const kubectl = async (...args: string[]): Promise<string> => {
    const { exitCode, stdout, stderr } = await api.kubectl(...args)
    expect(exitCode, stderr).toBe(0)
    return stdout
  }
  const apply = (revision: number, ...options: string[]) => {
    writeFileSync(join(cwd, 'chart.json'), JSON.stringify(chart(revision)))
    return api.kubectl('apply', '--server-side', '--field-manager=helm', '-f', 'chart.json', ...options)
  }
  const read = async () => JSON.parse(await kubectl('get', 'sts/zk', '--show-managed-fields', '-o', 'json'))
  const state = async () => {
    const { metadata, spec } = await read()
    return { spec, annotations: metadata.annotations, owners: metadata.managedFields }
  }
  const edit = async (goal, adapt = (args) => args): Promise<number> => {
    const set = podSetOf({ name: 'zk', container: 'zk' }, await read(), [], 0)
    const edits = holdSteps(set, goal).filter(({ kind }) => kind === 'edit')
    for (const { args } of edits) await kubectl(...adapt(args))
    return edits.length
  }
  const HOLD = { hold: ['zk-0'] }
  const release = async (): Promise<void> => {
    await edit({ release: ['zk-0'] })
    await edit({})
    expect(await edit({})).toBe(0)
  }

  await apply(1)
  const before = await state()
  await edit(HOLD)
  await release()
  expect(await state()).toEqual(before)
  expect(await apply(2)).toMatchObject({ exitCode: 0 })

  await edit(HOLD)
  await apply(3, '--force-conflicts')
  await release()
  expect(await apply(4)).toMatchObject({ exitCode: 0 })

  // Earlier releases record no owners, and patch under the default name of kubectl.
  const { spec } = await state()
  await edit(HOLD, (args) =>
    args.join().includes('original-owners') ? ['get', 'sts/zk'] : args.filter((arg) => !arg.includes('field-manager')),
  )
  await release()
  expect(await state()).toMatchObject({ spec, annotations: undefined })
  expect((await apply(5)).stderr).toContain('conflict')
  expect(await apply(5, '--force-conflicts')).toMatchObject({ exitCode: 0 })
})
