/* What the views leave out, on synthetic trees. */
import { expect, test } from 'vitest'
import { inspectKind } from '../../src/operations/inspect/inspect.ts'
import { inspectAll } from '../../src/operations/inspect/overview.ts'
import { curator, kafkaRoot, offline, owned, writeTree } from '../helpers/builders/app-trees.ts'
import { numbered, table } from '../helpers/builders/clickhouse-trees.ts'

test('skipped znodes get one note for all tables, unless they are empty', async () => {
  const place = writeTree({
    ...table('/a', { 'quorum/parallel': '', 'zero_copy_s3/shared': '', part_moves_shard: '' }),
    ...table('/b', { 'quorum/parallel/all_3_3_0': '' }),
    ...table('/c', { of_a_later_release: 'state' }),
  })
  const evidence = { count: 2, znodes: ['of_a_later_release', 'quorum/parallel'] }
  const findings = [{ code: 'inspect.not-checked', severity: 'info', path: '/b', evidence }]
  expect(await inspectKind('clickhouse', offline(place))).toMatchObject({ findings })
  const entries = [{ checked: true }, { checked: false }, { checked: false }]
  expect(await inspectAll(offline(place))).toMatchObject({ findings, entries })
})

test('an application that shares its root names only its own znodes', async () => {
  const place = writeTree({ ...kafkaRoot(''), '/log_dir_event_notification/event': '', '/other/x': '' })
  const { findings } = await inspectKind('kafka', offline(place))
  expect(findings).toMatchObject([{ evidence: { znodes: ['log_dir_event_notification'] } }])
})

test('the overview names large subtrees of unknown applications', async () => {
  const { findings } = await inspectAll(
    offline(
      writeTree({
        [`/apps/flink/${curator('latch-', 0)}`]: owned(1n),
        ...numbered('/apps/my helix/INSTANCES/n', 0, 60),
        '/small/x': '',
      }),
    ),
  )
  const remedy = expect.stringContaining("du '/apps/my helix'")
  expect(findings).toMatchObject([{ severity: 'info', path: '/apps/my helix', evidence: { nodes: 62 }, remedy }])
})
