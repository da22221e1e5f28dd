import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { create } from '../../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { doctor, withLogs } from '../../helpers/commands/data-doctor.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { startOn } from '../../helpers/oracles/zookeeper.ts'

test.each([
  ['3.8.6', 'refuses'],
  ['3.9.7', 'serves'],
])('with a quota on the root in a snapshot or a log, %s %s as predicted', async (server, outcome) => {
  const dir = scratchDirectory()
  mkdirSync(join(dir, 'version-2'))
  writeFileSync(join(dir, 'version-2/snapshot.1'), snapshot([...BASE, node('/zookeeper/quota/zookeeper_limits')]))
  const dirs = [dir, withLogs([create(1n, '/zookeeper/quota/zookeeper_limits')]).dir]
  const predicted = []
  for (const one of dirs) predicted.push((await doctor(one, { server })).prediction)
  const started = await startOn(server, dirs)
  for (const [i, prediction] of predicted.entries()) {
    expect([prediction.outcome, started[i]!.serves]).toEqual([outcome, outcome === 'serves'])
    if (outcome === 'refuses') expect(started[i]!.message).toContain(prediction.message)
  }
})
