import { readFileSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { pids, roll } from '../../helpers/commands/roll.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

test.runIf(FULL)(
  'a member of a sandbox gets another heap, and the undo restores it',
  { timeout: 180_000 },
  async () => {
    const ensemble = await startEnsemble({ members: 3 })
    onTestFinished(() => ensemble.down())
    const heap = async () =>
      readFileSync(`/proc/${(await pids(ensemble))[0]}/cmdline`, 'utf8')
        .match(/-Xmx\w+/g)!
        .at(-1)
    const before = await heap()
    const { exitCode, text, result } = await roll(
      ensemble,
      'config --member 1 --heap 200m --jvm-flag -verbose:gc --execute'.split(' '),
    )
    expect([exitCode, await heap()], text).toEqual([0, '-Xmx200m'])
    const undone = await roll(ensemble, ['config', result.plan.undo.split(' ')[3]!, '--execute'])
    expect([undone.exitCode, await heap()], undone.text).toEqual([0, before])
  },
)
