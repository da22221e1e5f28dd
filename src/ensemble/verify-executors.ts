/* Decides whether the commands of a change will reach the members that they are meant for (docs/hosts.md). */

import { memberCommand } from '../net/remote/command.ts'
import { podCommandOf } from '../net/remote/kubectl.ts'
import type { Finding } from '../support/finding.ts'
import { CONTAINER_TOOL, commandRoutesOf, type ExecutorOptions, entersContainer } from './command-routes.ts'
import { executorFinding } from './executor-findings.ts'
import { type Judgement, judgeRoute } from './judge-route.ts'
import type { ActionMember } from './member-actions.ts'
import { nameList } from './network/model.ts'

/** Also asks the hosts for their supervisors. Throws `usage` for a command whose placeholders cannot be filled. */
export async function verifyExecutors(options: ExecutorOptions): Promise<Judgement> {
  const selectedMembers = options.members.filter(({ id }) => options.ids.includes(id))
  const routes = selectedMembers.flatMap((member) => commandRoutesOf(member, options))
  const [judgements] = await Promise.all([
    Promise.all(routes.map((route) => judgeRoute(route, options))),
    options.actions.observe(selectedMembers, options.signal),
  ])
  const refusals = judgements.flatMap(({ refused }) => refused ?? [])
  return {
    refused: refusals.find(({ code }) => code === 'refused.wrong-member') ?? refusals[0] ?? null,
    findings: [
      ...judgements.flatMap(({ findings }) => findings),
      ...unknownTargetFindings(selectedMembers, options),
      ...toolInContainerFindings(selectedMembers, options),
    ],
  }
}

/** The target of an arbitrary local command cannot be determined before it runs. */
function unknownTargetFindings(
  selectedMembers: readonly ActionMember[],
  { actions, members, purpose }: ExecutorOptions,
): readonly Finding[] {
  const opaqueMembers = selectedMembers.filter((member) => {
    const { exec, values, commands } = actions.executor(member, purpose)
    const localCommands = commands.filter(({ where }) => where === 'here' || exec === null)
    return localCommands.some((command) => podCommandOf(memberCommand(command, null, values).text) === undefined)
  })
  if (opaqueMembers.length === 0) return []
  const isDegraded = members.some(({ up }) => !up)
  const risk = isDegraded ? '; a member is down, so stopping the wrong one can lose the quorum' : ''
  const names = opaqueMembers.map(({ id }) => `server ${id}`).join(', ')
  const message = `not checked in advance whether the local ${purpose} command acts on the intended member (${names})${risk}`
  return [executorFinding('roll.unverified-executor', isDegraded ? 'warning' : 'info', message)]
}

/** A command that manages containers is rarely meant to run inside one, but an image may have the tool. */
function toolInContainerFindings(
  selectedMembers: readonly ActionMember[],
  { actions, purpose }: ExecutorOptions,
): readonly Finding[] {
  const affectedMembers = selectedMembers.filter((member) => {
    const { exec, commands } = actions.executor(member, purpose)
    return (
      entersContainer(exec) &&
      commands.some((written) => written.where === 'member' && CONTAINER_TOOL.test(written.command))
    )
  })
  if (affectedMembers.length === 0) return []
  const names = nameList(affectedMembers.map(({ id }) => String(id)))
  const message = `the ${purpose} command of ${names} manages containers, but runs through exec, inside the container`
  const remedy = `To run it on this machine, write it in zkops.yaml as "${purpose}: {here: 'COMMAND'}".`
  return [executorFinding('roll.unverified-executor', 'warning', message, { remedy })]
}
