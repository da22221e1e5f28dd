/* Says how an edit of the image or the environment of the members' containers takes effect. */

import { quoted } from '../../../support/shell-words.ts'
import { riskFlags } from '../env.ts'
import { restartExecutor } from '../members/host-access.ts'
import type { RollEnv } from '../work.ts'
import { type ContainerDefinition, type Definition, definitionsOf, hasDataOnVolumes, isPod } from './definition.ts'
import { type EnvironmentEdit, environmentSteps, type MemberService, servicesOf } from './services.ts'

export interface AdvisedRoll {
  /** The command, with the flags that select its members. */
  readonly command: string
  /** The flags of the present roll, with and without its --exec. */
  readonly flags: string
  readonly riskFlags: string
  readonly hasDataOnVolumes: boolean
  /** The edit is one of the environment in the Compose files of all members. */
  readonly editsEnvironment?: boolean | undefined
}

/** One --exec for all members. It has placeholders if their commands differ only in the host name or the id. */
export function recreateExec(containers: readonly ContainerDefinition[]): string | undefined {
  const commands = containers.map(({ compose }) => compose?.recreate)
  const [first] = commands
  if (first === undefined || commands.includes(undefined)) return undefined

  const { host, member } = containers[0]!
  const withId = (command: string): string => command.replace(new RegExp(`${member.id}(?=\\D*$)`), '{id}')
  const withHost = first.replaceAll(host, '{host}')
  const fitsAll = (template: string): boolean =>
    containers.every(
      (other, i) => template.replaceAll('{host}', other.host).replaceAll('{id}', `${other.member.id}`) === commands[i],
    )
  const branches = containers.map((other, i) => `${other.member.id}) ${commands[i]};;`)
  return [first, withId(first), withHost, withId(withHost)].find(fitsAll) ?? `case {id} in ${branches.join(' ')} esac`
}

/** The sentences that follow the advice to make an edit. Pure. */
export function applyAdvice(definitions: readonly Definition[], roll: AdvisedRoll): string {
  const asBefore = `${roll.command}${roll.flags}`
  if (definitions.some((definition) => isPod(definition) && definition.isAutomatic)) {
    const risk =
      'Kubernetes replaces the pods when their template changes, which can lose the quorum if they probe with ruok'
    return `${risk}. To prevent that, also set updateStrategy to OnDelete. Then, or if only a ConfigMap changes, run: ${asBefore}`
  }
  const containers = definitions.filter((definition): definition is ContainerDefinition => !isPod(definition))
  const lacksCommand = ({ restart }: ContainerDefinition): boolean => restart === 'keeps' || restart === 'none'
  if (!containers.some(lacksCommand)) return `Then apply the change with a roll: ${asBefore}`

  const needsNew = 'The change needs new containers, which keep only the files on volumes'
  if (!roll.hasDataOnVolumes) {
    return `${needsNew}. The data directories are not known to be on volumes, so move them there first`
  }
  const recreatesByItself = ({ restart, compose }: ContainerDefinition): boolean =>
    restart === 'keeps' && compose !== undefined && !compose.hasNewImage && !compose.mayDependOnShell
  if (roll.editsEnvironment && containers.every(recreatesByItself)) {
    return `${needsNew}. To recreate them one at a time, run: ${roll.command}${roll.riskFlags}`
  }
  const withExec = (exec: string): string => `${roll.command} --exec ${quoted(exec)}${roll.riskFlags}`
  const exec = recreateExec(containers)
  if (exec !== undefined) return `${needsNew}. To recreate them one at a time, run: ${withExec(exec)}`
  return `${needsNew}. As COMMAND, pass ${commandHint(containers[0]!)}: ${withExec('COMMAND')}`
}

function commandHint({ owner, composeFiles }: ContainerDefinition): string {
  if (owner !== undefined) return `one that makes ${owner} replace the container of server {id}`
  if (composeFiles.length > 0) {
    return `the "compose up --detach --no-deps" for the service of server {id}, which zkops cannot derive from ${composeFiles.join(' and ')} here`
  }
  return 'a script that stops the container of server {id}, and runs a new one with the same name and volumes (--volumes-from)'
}

/** The steps that edit the Compose files of a roll's members and apply that. Undefined unless each has such an edit. */
export async function composeSteps(
  env: RollEnv,
  editOf: (service: MemberService) => EnvironmentEdit | undefined,
): Promise<readonly string[] | undefined> {
  const executors = env.members.map((member) => restartExecutor(member, env))
  const services = await servicesOf(executors, env.signal)
  if (services.length < executors.length || services.some((service) => editOf(service) === undefined)) return undefined
  const edits = environmentSteps(services, (service) => editOf(service)!)
  if (edits.length === 0) return undefined
  return [...edits, await adviceToApply('zkops roll restart', env, undefined, { editsEnvironment: true })]
}

/** Like `applyAdvice`, for the members of a roll. `command` is such as "zkops roll restart". Throws `interrupted`. */
export async function adviceToApply(
  command: string,
  env: RollEnv,
  known?: readonly Definition[],
  { editsEnvironment = false } = {},
): Promise<string> {
  const { members, observer, flags, accept } = env
  const definitions = known ?? (await definitionsOf(members, env))
  const inContainers = members.filter(({ id }) => definitions.some((one) => one.member.id === id && !isPod(one)))
  const onVolumes = await Promise.all(inContainers.map((member) => hasDataOnVolumes(member, env)))
  const coversAll = members.length === observer.first.members.length
  return applyAdvice(definitions, {
    command: coversAll ? command : `${command} --member ${members.map(({ id }) => id).join(',')}`,
    flags,
    riskFlags: riskFlags(accept),
    hasDataOnVolumes: !onVolumes.includes(false),
    editsEnvironment,
  })
}
