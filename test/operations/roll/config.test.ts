import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { describe, expect, test, vi } from 'vitest'
import { progressOf } from '../../../src/change/ensemble/journal.ts'
import { readJournal } from '../../../src/change/ensemble/read-journal.ts'
import { regeneratedFrom } from '../../../src/ensemble/config-source.ts'
import { configKind } from '../../../src/operations/roll/config/config.ts'
import { configRequest } from '../../../src/operations/roll/config/request.ts'
import type { RollApplied, RollKindOf } from '../../../src/operations/roll/work.ts'
import { planText } from '../../../src/render/common/plan.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { configDiffsText } from '../../../src/render/roll/config-diffs.ts'
import { fakeHosts, setting } from '../../helpers/mocks/fake-hosts.ts'
import { useTestClock } from '../../helpers/runner/test-clock.ts'

useTestClock()

vi.setConfig({ testTimeout: 120_000 })

describe.each([{}, { exec: 'sh -c' }])('with %j', { tags: ['slow'] }, (fields) => {
  test('a file that the server would reject cannot be accepted', async () => {
    await using hosts = await fakeHosts()
    const { refused } = await hosts.plan(setting('tickTime=abc'), fields, { accept: ['config.rejected'] })
    expect(refused).toMatchObject({ code: 'refused.config', why: expect.stringContaining('For input string: "abc"') })
  })

  test('only new lint findings are reported, and new errors must be accepted', async () => {
    await using hosts = await fakeHosts()
    const kind = setting('forceSync=no', 'snapcount=5')
    const { refused, findings } = await hosts.plan(kind, fields)
    expect(refused).toMatchObject({ code: 'refused.lint', why: expect.stringMatching(/--accept config.force-sync$/) })
    expect(findings.map(({ key }) => key).sort()).toEqual(['forceSync', 'snapcount'])
    expect((await hosts.plan(kind, fields, { accept: ['config.force-sync'] })).refused).toBeNull()
    appendFileSync(hosts.path(1), 'forceSync=no\nmetricsProvider.className=com.example.Metrics\n')
    expect((await hosts.plan(setting('snapCount=60000'), fields)).refused).toBeNull()
    expect((await hosts.plan(setting('forceSync='), fields)).plan.undo).toMatch(/ --accept config.force-sync$/)
  })

  test('a regenerated file is refused, and its source is named', async () => {
    await using hosts = await fakeHosts()
    writeFileSync(hosts.path(3, '.zkops-source'), '/zkops/zoo.cfg\n')
    const { refused } = await hosts.plan(setting('snapCount=60000'), fields)
    expect(refused).toMatchObject({ code: 'refused.regenerated', why: expect.stringContaining('from /zkops/zoo.cfg') })
    expect((await hosts.plan(setting('snapCount=60000'), fields, { accept: ['regenerated'] })).refused).toBeNull()
    const wanted = configRequest({ path: undefined, set: ['snapCount=60000'] })
    const preview = await hosts.plan(configKind(wanted, vi.fn(), { isPreview: true }), fields)
    expect(preview.refused).toBeNull()
    expect(preview.findings).toContainEqual(
      expect.objectContaining({ code: 'roll.config-generated', message: `--execute will be refused: ${refused!.why}` }),
    )
  })

  test('server entries are compared with the dynamic file', async () => {
    await using hosts = await fakeHosts()
    const [old, dynamic] = [hosts.path(1, 'old.cfg'), hosts.path(1, 'zoo.cfg.dynamic.200000000')]
    writeFileSync(old, hosts.text(1))
    writeFileSync(dynamic, hosts.entries.replaceAll('\n', ':participant\n'))
    writeFileSync(
      hosts.path(1),
      hosts.text(1).replace(hosts.entries, `reconfigEnabled=true\ndynamicConfigFile=${dynamic}\n`),
    )
    const shown = vi.fn()
    const undo = () => hosts.plan(configKind(configRequest({ path: old, set: [] }), shown), fields, { servers: [1] })
    expect((await undo()).refused).toBeNull()
    expect(shown.mock.lastCall![0]).toMatchObject([{ lines: [{ sign: '-', text: 'reconfigEnabled=true' }] }])
    appendFileSync(dynamic, 'server.4=127.0.0.1:2003:3003\n')
    expect((await undo()).refused?.code).toBe('refused.membership')
  })
})

test.each([
  ['mount=/conf ro /pods/1/volumes/kubernetes.io~configmap/c', false, 'ConfigMap or Secret'],
  ['mount=/conf/zoo.cfg rw /srv/zoo.cfg', false, 'bind mount'],
  ['mount=/conf rw /pods/1/volumes/kubernetes.io~empty-dir/c', true, 'not on a persistent volume'],
  ['image=strimzi', false, 'spec.zookeeper.config'],
  ['image=pravega\nsource=/conf/zoo.cfg', false, 'spec.config'],
  ['image=bitnami\nmount=/conf rw /a', true, 'ZOO_CFG_*'],
  ['image=bitnami', false, undefined],
  ['image=pulsar', true, 'zookeeper.configData'],
  ['image=official', true, 'ZOO_CFG_EXTRA'],
  ['image=official\nmount=/ ro /', true, 'ZOO_CFG_EXTRA'],
  ['mount=/conf ro /srv/conf', false, 'read-only mount'],
  ['image=official\nmount=/conf rw /srv/conf', true, undefined],
  ['', true, 'not on a persistent volume'],
  ['', false, undefined],
  ['mount=/conf rw /', true, undefined],
])('a container with "%s", recreated: %s', (fact, recreated, expected) => {
  const why = regeneratedFrom(`file=/conf/zoo.cfg\nhost=pod-0\nmount=/ rw /\n${fact}\n`, recreated)
  expect(why).toEqual(expected && expect.stringContaining(expected))
})

test('a zoo.cfg in the layer of a container is refused, even if the roll only restarts it', {
  tags: ['slow'],
}, async () => {
  await using hosts = await fakeHosts()
  // This mock of docker runs the command here, and gives it the host name and the only mount of a container.
  const rewrite = `s|$(uname -n)|zk1|; s|"mount=$point .*" ;;|"mount=/ rw /" ;;|`
  const docker = `#!/bin/sh\nfor last; do :; done\nexec sh -c "$(printf %s "$last" | sed '${rewrite}')"\n`
  writeFileSync(`${hosts.dir}/docker`, docker, { mode: 0o755 })
  const planned = async (exec: string, here: string) => {
    const { refused } = await hosts.plan(setting('snapCount=60000'), { exec, restart: { here } }, { servers: [1] })
    return refused?.code
  }
  expect(await planned('docker exec -i zk1 sh -c', 'docker restart zk1')).toBe('refused.regenerated')
  expect(await planned('docker exec -i zk1 sh -c', 'docker compose up --force-recreate')).toBe('refused.regenerated')
  expect(await planned('sh -c', 'true')).toBeUndefined()
})

test('the plan for a directory of rewritten files fits one screen', { tags: ['slow'] }, async () => {
  await using hosts = await fakeHosts()
  for (const id of [1, 2, 3]) {
    const reordered = hosts.text(id).trim().split('\n').reverse().join('\n# A comment.\n')
    mkdirSync(`${hosts.dir}/new/${id}`, { recursive: true })
    writeFileSync(
      `${hosts.dir}/new/${id}/zoo.cfg`,
      `${reordered}\nsnapCount=60000\nmaxClientCnxns=100\ninitLimit=20\n`.replace('initLimit=10', ''),
    )
  }
  const shown = vi.fn()
  const change = await hosts.plan(configKind(configRequest({ path: `${hosts.dir}/new`, set: [] }), shown), {
    exec: 'sh -c',
  })
  const style = createStyle({ color: false, unicode: true })
  const text = configDiffsText(shown.mock.lastCall![0], style) + planText(change, style)
  expect(change.refused).toBeNull()
  expect(text.trimEnd().split('\n').length, text).toBeLessThanOrEqual(24)
})

test('reconfig is not enabled while a member names itself 0.0.0.0', async () => {
  await using hosts = await fakeHosts()
  writeFileSync(hosts.path(1), hosts.text(1).replace('127.0.0.1', '0.0.0.0'))
  expect((await hosts.plan(setting('reconfigEnabled=true'))).refused?.code).toBe('refused.wildcard-host')
})

type Hosts = Awaited<ReturnType<typeof fakeHosts>>

/** Restarts the fake members. Server `failing` does not start while its file contains `text`. */
function failingOn(
  { ensemble, text: read }: Hosts,
  failing: number,
  text: string,
  kind = setting('snapCount=60000'),
): RollKindOf {
  return (scene) => {
    const run = (id: number) => (id === failing && read(id).includes(text) ? ensemble.end(id) : ensemble.restart(id))
    scene.actions.restart = ({ id }) => [{ verb: 'restart', text: 'restart', run: () => run(id) }]
    return kind(scene)
  }
}

test.each([
  ['the first member', 1, 'snapCount', true, 'aborted'],
  ['a later member', 3, 'snapCount', true, null],
  ['a member that stays down', 1, 'dataDir', false, null],
])('the old file of %s is restored', { tags: ['slow'] }, async (_, id, text, serving, outcome) => {
  await using hosts = await fakeHosts()
  const before = hosts.text(id)
  const result = (await (await hosts.plan(failingOn(hosts, id, text), { exec: 'sh -c' })).apply()) as RollApplied
  expect(result).toMatchObject({ stopped: { code: 'stopped.not-back' }, rollback: { id, restored: true, serving } })
  expect(hosts.text(id)).toBe(before)
  expect(progressOf(await readJournal(result.journal!)).outcome).toBe(outcome)
})

test('without rollback, the undo shows the removed line and repairs the failed member first', {
  tags: ['slow'],
}, async () => {
  await using hosts = await fakeHosts()
  const before = [1, 2, 3].map(hosts.text)
  const { undo, journal, stopped } = await (
    await hosts.plan(failingOn(hosts, 3, 'snapCount'), {}, { rollback: false })
  ).apply()
  expect(stopped?.hint).toContain(undo)
  // The journal must not look as if this process were still working on it.
  writeFileSync(journal!, readFileSync(journal!, 'utf8').replaceAll(/"pid":\d+/g, '"pid":0'))
  const shown = vi.fn()
  const kind = configKind(configRequest({ path: undo!.split(' ')[3], set: [] }), shown)
  const result = await (await hosts.plan(failingOn(hosts, 3, 'snapCount', kind))).apply()
  expect(shown.mock.lastCall![0]).toMatchObject(
    [1, 3].map((id) => ({ id, lines: [{ sign: '-', text: 'snapCount=60000' }] })),
  )
  expect(result).toMatchObject({ members: [{ id: 3 }, { id: 1 }] })
  expect([1, 2, 3].map(hosts.text)).toEqual(before)
})
