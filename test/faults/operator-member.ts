/* An operator who has logged in to a member, where zkops sees no other host and leaves the work there to its user. */
import type { RecoveryStep } from '../../src/operations/diagnose/result.ts'
import type { CliResult } from '../helpers/cli/run.ts'
import type { Site } from './operator-site.ts'

const COMPARE = /run "zkops data doctor" on the files of each\. Start the one with the highest zxid first/
const START = /^On the host of server (\d+), run "zkops data doctor \S+" and the repair that it proposes\. Start/

/** The flags with which zkops says that it would reach the other hosts. */
export const wayToTheRest = (output: string): string | undefined =>
  /--connect ssh:\/\/[^\n"]+? --sudo/.exec(output)?.[0]

/** The command that a refusal prints for an operator who has access to all hosts. */
export const commandForTheRest = (output: string): string | undefined =>
  output.match(/zkops data repair(?: --[a-z-]+(?: [^\s-]\S*)?)+/g)?.find(wayToTheRest)

export const asksForComparison = ({ manual = '' }: RecoveryStep): boolean => COMPARE.test(manual)

/** The member that this step tells the operator to start by hand. */
export function startedByHand({ manual = '' }: RecoveryStep): number | undefined {
  const id = START.exec(manual)?.[1]
  return id === undefined ? undefined : Number(id)
}

/** Whether this step starts the member, by hand or by a command. */
export const starts = (step: RecoveryStep, id: number): boolean =>
  startedByHand(step) === id || new RegExp(`^zkops data repair .*--member ${id}\\b`).test(step.command ?? '')

/** The member for which the doctor on its host shows the highest zxid. */
export async function latestMember({ ensemble, terminalOf }: Site): Promise<number> {
  let latest = { id: ensemble.ids[0]!, zxid: -1n }
  for (const id of ensemble.ids) {
    const { stdout } = await terminalOf(id).zkops('data doctor --json')
    const zxid = BigInt(JSON.parse(stdout).prediction.lastZxid ?? -1)
    if (zxid > latest.zxid) latest = { id, zxid }
  }
  return latest.id
}

/** Starts a member if the doctor on its host allows it. Otherwise returns the result of the repair, which starts it. */
export async function startByHand({ ensemble, terminalOf }: Site, id: number): Promise<CliResult | undefined> {
  const { exitCode } = await terminalOf(id).zkops('data doctor')
  if (exitCode !== 0) return terminalOf(id).zkops('data repair --execute')
  return void (await ensemble.start(id))
}
