import { expect, test } from 'vitest'
import { planRecovery } from '../../../src/operations/diagnose/recovery/plan.ts'
import { RULES } from '../../../src/operations/health/rules/index.ts'
import { NEEDS_HOSTS } from '../../../src/support/advice.ts'
import { diagnoseFiles, record, recording } from '../../helpers/fixtures/server-logs.ts'

const LEADER = { state: 'leading', condition: 'serving' }
const FOLLOWER = { state: 'following', condition: 'serving' }
const DOWN = { state: 'down', condition: 'down' }
const LOOKING = { state: 'looking', condition: 'cut-off' }
const EMPTIED = { emptyTree: true, epoch: 1 }
const UNSAVED = { evidence: { safeToStop: false } }

const at = (state, lastZxid) => ({ ...state, lastZxid })

const fault = (code, id, more = {}) => ({
  code,
  member: id && String(id),
  severity: 'error',
  source: 'health',
  message: code,
  remedy: `Remove ${code}.`,
  ...more,
})

function recoveryOf(states, findings = [fault('health.no-spare')], more = {}) {
  const members = states.map((one, i) => ({ id: i + 1, host: `zk${i + 1}`, epoch: 2, hasData: true, ...one }))
  const target = { servers: members.map(({ id }) => ({ id, exec: 'ssh' })) }
  const listed = new Map(members.map(({ id, entries = members.length }) => [id, entries]))
  const evidence = { present: { members }, observed: members, hosts: members, servers: [], listed }
  return planRecovery(findings, { ...evidence, target, collected: target, ...more }).recovery
}

const SPLIT = [[{ ...LEADER, outsider: true, entries: 1 }, LEADER, FOLLOWER], [fault('health.two-leaders')]]
const KEEP = '3 --remedy data.resync-others --accept downtime'

test.each([
  ['two leaders', ...SPLIT, ['1 --remedy data.set-aside', 'manual', '1']],
  [
    'a stopped second leader',
    [{ ...DOWN, entries: 1 }, LEADER, FOLLOWER],
    undefined,
    ['1 --remedy data.set-aside', 'manual', '1'],
  ],
  [
    'a crash loop that is caught during a start',
    [{ ...DOWN, condition: 'unreachable' }, LEADER, FOLLOWER],
    [fault('log.checksum', 1), fault('diagnose.client-port', 1, { consequenceOf: 'log.checksum' })],
    ['1'],
  ],
  ['two leaders with unknown lists', [LEADER, LEADER, FOLLOWER], SPLIT[1], ['zkops data compare', 'manual']],
  ['an emptied quorum', [{ ...LEADER, ...EMPTIED }, { ...FOLLOWER, ...EMPTIED }, LOOKING], undefined, [KEEP]],
  [
    'an unused ensemble whose leader cannot be queried',
    [
      { ...FOLLOWER, ...EMPTIED },
      { ...FOLLOWER, ...EMPTIED },
      { state: 'unknown', condition: 'unknown', hasData: undefined },
    ],
    [fault('health.member-unreachable', 3)],
    ['manual'],
  ],
  ['an emptied majority', [{ ...DOWN, hasData: false }, { ...DOWN, hasData: false }, DOWN], undefined, [KEEP]],
  [
    'a quorum with another history',
    [LEADER, FOLLOWER, { ...DOWN, epoch: 7 }],
    undefined,
    ['zkops data compare', 'manual'],
  ],
  [
    'an emptied quorum beside a damaged log',
    [{ ...LEADER, ...EMPTIED }, { ...FOLLOWER, ...EMPTIED }, DOWN],
    [fault('log.empty', 3, { source: 'log' })],
    [KEEP],
  ],
  [
    'a single server that is caught during a start',
    [{ ...LOOKING, condition: 'no-leader' }],
    [fault('health.no-quorum')],
    ['1 --accept downtime'],
  ],
  [
    'an unused ensemble',
    [
      { ...LEADER, ...EMPTIED },
      { ...FOLLOWER, ...EMPTIED },
      { ...DOWN, epoch: 1 },
    ],
    undefined,
    ['3'],
  ],
  [
    'an accepted epoch ahead',
    [LEADER, FOLLOWER, LOOKING],
    [fault('diagnose.leader-epoch-behind', 3, { source: 'log' })],
    ['3 --remedy data.resync'],
  ],
  ['foreign data', [LEADER, FOLLOWER, { ...DOWN, dataEpoch: 9 }], undefined, ['3 --remedy data.set-aside', '3']],
  ...[
    ['foreign data', 0x9_0000_0020n, ['3 --remedy data.set-aside', '3']],
    ['a low epoch file', 0x2_0000_0020n, ['3']],
  ].map(([name, zxid, steps]) => [
    `${name} that only the log shows`,
    [LEADER, FOLLOWER, { ...DOWN, epoch: Number.NaN, hasData: undefined }],
    [
      fault('data.epoch-behind', 3, {
        source: 'log',
        excerpt: `The current epoch, 1, is older than the last zxid, ${zxid}`,
      }),
    ],
    steps,
  ]),
  [
    'an accepted epoch ahead beside a digest mismatch',
    [LEADER, FOLLOWER, LOOKING],
    ['data.digest-mismatch', 'diagnose.leader-epoch-behind'].map((code) => fault(code, 3, { source: 'log' })),
    ['3 --remedy data.resync'],
  ],
  [
    'a second leader whose list is corrected, without a quorum',
    [{ ...LEADER, outsider: true }, LOOKING, DOWN],
    [fault('health.next-start', 1, { evidence: { fault: 'membership' } })],
    ['3', '1 --remedy data.set-aside', '1'],
  ],
  [
    'data that may be foreign beside damage, without a leader',
    [{ ...DOWN, dataEpoch: 9 }, { ...DOWN, epoch: Number.NaN }, LOOKING],
    [fault('data.epoch-behind', 1), fault('log.crc', 2)],
    ['2', '1'],
  ],
  ['a low epoch file', [LEADER, FOLLOWER, DOWN], [fault('data.epoch-behind', 3, { source: 'log' })], ['3']],
  [
    'a diverged member',
    [LEADER, FOLLOWER, FOLLOWER],
    [fault('health.znodes-differ', undefined, { evidence: { divergent: ['2'] } })],
    ['2 --remedy data.resync'],
  ],
  [
    'an edited dataLogDir',
    [FOLLOWER, LEADER, FOLLOWER],
    [
      ...['moved-data', 'data-rejected'].map((name) => fault('health.next-start', 1, { evidence: { fault: name } })),
      fault('health.file-differs', 1),
    ],
    ['manual'],
  ],
  ['a corrected zoo.cfg', [DOWN, LEADER, FOLLOWER], [fault('data.config', 1, { source: 'log' })], ['1']],
  ['a partition beside damage', [DOWN, LOOKING, LOOKING], [fault('log.crc', 1)], ['zkops health network', '1']],
  ['three stopped members', [DOWN, { ...DOWN, epoch: 1 }, DOWN], [fault('log.crc', 1)], ['3', '2', '1']],
  ['a majority that has lost its last writes', [at(DOWN, 5n), at(DOWN, 7n), at(DOWN, 9n)], undefined, ['3', '2', '1']],
  [
    'damage on the member with the latest data',
    [at(DOWN, 9n), at(DOWN, 5n), at(DOWN, 7n)],
    [fault('log.crc', 1)],
    ['1', '3', '2'],
  ],
  [
    'damage on a member whose data a running one has',
    [at(DOWN, 9n), at(DOWN, 5n), at(LOOKING, 9n)],
    [fault('log.crc', 1)],
    ['2', '1'],
  ],
  [
    'deleted files and an obstacle',
    [DOWN, LEADER, FOLLOWER],
    [fault('config.rejected', 1), fault('health.next-start', 3, UNSAVED)],
    ['3 --remedy data.save-tree', 'manual', '1'],
  ],
  [
    'deleted files of a standalone server',
    [{ state: 'standalone', condition: 'serving' }],
    [fault('health.next-start', '0', UNSAVED)],
    ['1 --remedy data.save-tree'],
  ],
])('the recovery from %s', (_, states, findings, expected) => {
  const steps = recoveryOf(states, findings).map(({ command = 'manual' }) =>
    command.replace('zkops data repair --member ', ''),
  )
  expect(steps).toEqual([...expected, 'zkops health check'])
})

test.each([
  ['config.rejected', 'Recreate it.'],
  ['diagnose.port-in-use', 'zkops data repair --member 1'],
])('a container of Compose with %s is started by: %s', (code, start) => {
  const steps = recoveryOf([{ ...DOWN, composeRemedy: 'Recreate it' }, LEADER, FOLLOWER], [fault(code, 1)])
  expect(textsOf(steps)).toEqual([`Remove ${code}.`, start, 'zkops health check'])
})

test('a fault that is over needs no step', () => {
  expect(recoveryOf([LEADER, FOLLOWER, FOLLOWER], [fault('log.crc', 1, { past: true })])).toEqual([])
})

test('with exec, the hosts are read before anything is changed', () => {
  expect(recoveryOf(...SPLIT, { collected: undefined })).toMatchObject([{ command: 'zkops diagnose --collect' }])
})

test('without exec, each step on a host has its condition', () => {
  const target = { given: { connect: 'zk2:2181' }, servers: [] }
  const steps = recoveryOf(...SPLIT, {
    collected: undefined,
    hosts: [],
    listed: undefined,
    target,
  })
  expect(steps.map(({ manual, command }) => manual ?? command).join('\n')).toMatch(
    /^On the host of server 1, if .*stop.*\n.*server\.N.*\n.*data\.resync --connect zk2:2181.*only after.*\nzkops health check$/,
  )
})

test('a step on a host invents no path of zoo.cfg', () => {
  const target = { given: { connect: 'zk2:2181' }, servers: [] }
  const byHand = { collected: undefined, hosts: [], listed: undefined, target }
  expect(recoveryOf([DOWN, LEADER, FOLLOWER], undefined, byHand)[0].manual).toContain('run "zkops data doctor" and')
  expect(recoveryOf(...SPLIT, byHand)[2].manual).toMatch(/data repair ZOO_CFG .* Replace ZOO_CFG with the path/)
})

test('without exec, the order of the starts is decided before any of them', () => {
  const target = { given: { connect: 'zk2:2181' }, servers: [] }
  const byHand = { collected: undefined, hosts: [], listed: undefined, target }
  expect(recoveryOf([DOWN, DOWN, DOWN], undefined, byHand)[0].manual).toContain('highest zxid first')
  expect(recoveryOf([DOWN, LEADER, FOLLOWER], undefined, byHand)[0].manual).not.toContain('highest zxid')
})

test('the recovery claims no order of the starts while the files of a stopped member are unread', () => {
  const [first] = recoveryOf([at(DOWN, 5n), at(DOWN, 6n), DOWN])
  expect(first.command).toBe('zkops data repair --member 2')
  expect(first.why).toContain('the order of the starts is unknown, because the files of server 3 were not read')
  expect(first.why).not.toContain('latest data')
  expect(recoveryOf([DOWN, DOWN, DOWN])[0].why).toContain('the order of the starts is unknown')
  expect(recoveryOf([at(DOWN, 5n), at(DOWN, 6n), at(DOWN, 7n)])[0].why).toContain('it has the latest data')
})

test('the reader of a bundle gets no command for the own machine', () => {
  const steps = recoveryOf(...SPLIT, { collected: undefined, target: undefined, savedFlags: ' --ensemble prod' })
  expect(steps.flatMap(({ command }) => command ?? [])).toEqual([])
  expect(steps[0].manual).toMatch(/: zkops data repair --member 1 --remedy data.set-aside --ensemble prod$/)
})

test('logs alone lead to the doctor on the host', async () => {
  const { recovery } = await diagnoseFiles(recording('3.9.5', 'epoch-unreadable'))
  expect(recovery).toMatchObject([
    { manual: expect.stringMatching(/^On the host of server \d, run: zkops data doctor /) },
    { manual: expect.stringMatching(/^Start it once/) },
    { why: 'verify the result' },
  ])
})

const textsOf = (steps) => steps.map(({ command, manual }) => command ?? manual)

test('a pending edit is not applied while another member fails on its configuration', () => {
  const edit = (id) => fault('health.restart-pending', id, { severity: 'warning', remedy: 'Run a restart.' })
  const missingClass = fault('data.config', 3, { source: 'log', variant: 'class-path' })
  const steps = textsOf(recoveryOf([LEADER, FOLLOWER, DOWN], [missingClass, edit(1), edit(2)]))
  expect(steps).toEqual([
    'Remove data.config.',
    'zkops data repair --member 3',
    expect.stringMatching(/^Do not restart it yet/),
    'zkops health check',
  ])
  expect(textsOf(recoveryOf([LEADER, FOLLOWER, FOLLOWER], [edit(1)]))).toContain('Run a restart.')
})

test.each([
  ['no', 'error'],
  ['unknown', 'warning'],
])('a next start that is "%s" is corrected before any other step', (answer, severity) => {
  const nextStart = fault('health.next-start', 1, { severity, evidence: { answer } })
  const pause = fault('diagnose.jvm-pause', 2, { source: 'log' })
  const others = [
    [pause, fault('health.slow-answer', 2, { consequenceOf: pause.code })],
    [fault('health.unrecoverable-errors', 1)],
    [fault('log.checksum', 1, { source: 'host' })],
  ]
  for (const faults of others) {
    expect(textsOf(recoveryOf([FOLLOWER, LEADER, FOLLOWER], [...faults, nextStart]))[0]).toBe(nextStart.remedy)
  }
  const steps = textsOf(recoveryOf(SPLIT[0], [...SPLIT[1], nextStart]))
  expect(steps.slice(-3)).toEqual([nextStart.remedy, 'zkops data repair --member 1', 'zkops health check'])
})

test('every error of the health check has a step beside an unrelated one, and the last step verifies', () => {
  const unrelated = fault('diagnose.oversized-packet', 2, { source: 'log' })
  for (const { code } of RULES) {
    const steps = textsOf(recoveryOf([LEADER, FOLLOWER, FOLLOWER], [unrelated, fault(code, 1)]))
    expect(steps, code).toContain(unrelated.remedy)
    expect(steps.length, code).toBeGreaterThan(2)
    expect(steps.at(-1)).toBe('zkops health check')
  }
})

test('two obstacles of one member have two steps, and two reports of one obstacle have one', () => {
  const faults = [
    fault('data.disk-full', 1, { source: 'host' }),
    fault('health.disk-usage', 1),
    fault('health.next-start', 1, { evidence: { fault: 'disk' } }),
    fault('config.rejected', 1, { source: 'lint' }),
  ]
  expect(textsOf(recoveryOf([FOLLOWER, LEADER, FOLLOWER], faults))).toEqual([
    'Remove data.disk-full.',
    'Remove config.rejected.',
    'zkops health check',
  ])
})

test('a server that came back empty has steps for its data, its clients and its directory', () => {
  const losses = [fault('health.zxid-back', 1), fault('health.tree-shrank'), fault('diagnose.client-ahead', 1)]
  const risk = fault('config.temporary-directory', 1, { source: 'lint', severity: 'info' })
  const stepsFor = (faults) => textsOf(recoveryOf([{ state: 'standalone', condition: 'serving' }], [...faults, risk]))
  expect(stepsFor(losses)).toEqual([...losses.map(({ remedy }) => remedy), risk.remedy, 'zkops health check'])
  expect(stepsFor([fault('health.heap', 1)])).not.toContain(risk.remedy)
})

const CRASHING = { ...DOWN, container: 'kubectl', platform: { state: 'down' } }
const HELD_REPAIR = 'zkops data repair --member 1 --hold'

test.each([
  ['a hold', { ...DOWN, platform: { state: 'running', reason: '' } }, fault('diagnose.not-running', 1), [HELD_REPAIR]],
  ['damaged files', CRASHING, fault('log.crc', 1), [HELD_REPAIR]],
  [
    'a full claim',
    CRASHING,
    fault('data.disk-full', 1, { source: 'log' }),
    ['zkops data purge --keep 3 --member 1 --hold', 'Remove data.disk-full.'],
  ],
  [
    'no replica',
    { ...CRASHING, container: undefined },
    fault('diagnose.not-running', 1),
    ['Remove diagnose.not-running.'],
  ],
  [
    'deleted files',
    FOLLOWER,
    fault('health.next-start', 1, UNSAVED),
    ['zkops data repair --member 1 --remedy data.save-tree'],
  ],
])('the recovery of a pod with %s', (_, state, finding, expected) => {
  const collected = { servers: [{ id: 1, host: 'zk1', exec: 'kubectl exec -i zk-0 -- sh -c' }] }
  expect(textsOf(recoveryOf([state, LEADER, FOLLOWER], [finding], { collected }))).toEqual([
    ...expected,
    'zkops health check',
  ])
})

test.each([
  ['without peers', [], ' --zookeeper 3.4.14'],
  ['with peers', [LEADER, FOLLOWER], ''],
])('the release for the repair of a stopped container %s', (_, peers, flag) => {
  const servers = [{ id: 1, version: '3.4.14' }]
  const [step] = recoveryOf([{ ...DOWN, container: 'docker' }, ...peers], undefined, { servers })
  expect(step.command).toBe(`zkops data repair --member 1${flag}`)
})

test('a running pod without old logs gets no purge, which would be repeated in vain', () => {
  const servers = [1, 2, 3].map((id) => ({ id, host: `zk${id}`, exec: `kubectl exec -i zk-${id - 1} -- sh -c` }))
  const members = [{ ...FOLLOWER, logCount: 1 }, LEADER, FOLLOWER]
  const recovery = recoveryOf(members, [fault('data.disk-full', 1)], { collected: { servers } })
  expect(textsOf(recovery)).toEqual(['Remove data.disk-full.', 'zkops health check'])
})

test('each pod with a full claim gets a purge, and none a repair', () => {
  const servers = [1, 2, 3].map((id) => ({ id, host: `zk${id}`, exec: `kubectl exec -i zk-${id - 1} -- sh -c` }))
  const full = fault('data.disk-full', 1, { source: 'log', sharedBy: ['1', '2', '3'] })
  const recovery = recoveryOf([FOLLOWER, CRASHING, CRASHING], [full], { collected: { servers } })
  expect(textsOf(recovery)).toEqual([
    ...['2 --hold', '3 --hold', '1'].flatMap((flags) => [
      `zkops data purge --keep 3 --member ${flags}`,
      'Remove data.disk-full.',
    ]),
    'zkops health check',
  ])
})

test('a fault that several members have logged gets a step for each', async () => {
  const failure = [
    'Severe unrecoverable error, from thread : SyncThread:1',
    'java.io.IOException: No space left on device',
  ]
  const log = (id) => record(0, id, 'ERROR', ...failure)
  const { recovery } = await diagnoseFiles({ 'zk1.log': log(1), 'zk2.log': log(2), 'zk3.log': log(3) })
  expect(recovery.filter(({ code }) => code === 'data.disk-full').map(({ member }) => member)).toEqual(['1', '2', '3'])
})

test('a record of an unknown type is examined like other damage, not like an unknown message', async () => {
  const log =
    record(0, 1, 'INFO', 'Reading configuration from: /conf/zoo.cfg') +
    record(1, 1, 'ERROR', 'Unable to load database on disk', 'java.io.IOException: Unsupported Txn with type=99')
  const { findings } = await diagnoseFiles({ 'zk.log': log })
  expect(findings[0]).toMatchObject({ code: 'log.unknown-type', next: 'zkops data doctor /conf/zoo.cfg' })
})

test('on a member, the access to another host comes before the work by hand on it', () => {
  const collected = {
    servers: [
      { id: 1, exec: 'local' },
      { id: 2, exec: null },
      { id: 3, exec: null },
    ],
  }
  const onMember = { collected, servers: [{ id: 1, config: '/etc/zk/zoo.cfg' }] }
  expect(recoveryOf([LEADER, FOLLOWER, DOWN], undefined, onMember).slice(0, 2)).toEqual([
    { why: expect.stringContaining('does not reach server 3'), manual: NEEDS_HOSTS },
    { why: 'server 3 is not running', manual: expect.stringContaining('"zkops data doctor /etc/zk/zoo.cfg"') },
  ])
  expect(recoveryOf([DOWN, FOLLOWER, LEADER], undefined, onMember)[0].command).toBe('zkops data repair --member 1')
})

test('a member that is the only one in reach is suspected of being cut off', () => {
  const unknown = { state: 'unknown', condition: 'unknown' }
  const alone = { ...LOOKING, condition: 'no-leader' }
  const [first] = recoveryOf([unknown, alone, unknown], [fault('diagnose.sync-timeout', 2)])
  expect(first.manual).toMatch(/^Check the firewall and the network of the host of server 2\./)
})
