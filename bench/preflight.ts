/* What the preflight costs, beside an earlier build. ZKOPS_BENCH_BASELINE names the package directory of that build. */
import { join } from 'node:path'
import { startDeployment } from '../test/helpers/servers/deployment.ts'
import { type Command, runInTurn } from './measure.ts'
import { type Row, slower } from './rows.ts'

const ROUNDS = Number(process.env.ZKOPS_BENCH_ROUNDS ?? 9)
const PLAN = 'plan a roll of five members through exec, over the baseline'
const HEALTH = 'health check of five members without exec, over the baseline'

export async function preflight(root: string): Promise<Row[]> {
  const baseline = process.env.ZKOPS_BENCH_BASELINE
  if (baseline === undefined) return [slower(PLAN, 'ZKOPS_BENCH_BASELINE is not set: an earlier build of zkops', [])]
  await using deployment = await startDeployment({ members: 5 })
  const compare = (args: readonly string[], exits: readonly number[]) => {
    const commands = [root, baseline].map((build): Command => [process.execPath, join(build, 'bin/run.js'), ...args])
    const [ours, theirs] = runInTurn(commands, ROUNDS, { exits })
    return [ours!, theirs!] as const
  }
  const plan = compare(['roll', 'restart', '--inventory', deployment.writeInventory(), '--dry-run'], [0])
  const health = compare(['health', 'check', '--connect', deployment.connect], [0, 1])
  return [slower(PLAN, ...plan, 1.2), slower(HEALTH, ...health)]
}
