/* Finds the Compose service of each member, and words the edits of their environment as lines to paste. */

import {
  type ComposeProject,
  composeFilesOf,
  readComposeProject,
  serviceOf,
} from '../../../net/platform/compose-project.ts'
import { variablesOf } from '../../../net/platform/compose-service.ts'
import { inspect } from '../../../net/platform/stopped.ts'
import type { Executor } from '../../../net/remote/command.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import { SECRET_STEM } from '../../../support/secrets.ts'

export interface MemberService {
  readonly id: number
  readonly host: string
  readonly name: string
  /** The Compose files, as a phrase. */
  readonly files: string
  /** Undefined if Compose cannot read the files. */
  readonly project: ComposeProject | undefined
  /** The variables of the files, or else those of the container. */
  readonly environment: ReadonlyMap<string, string | null | undefined>
  /** The variables before substitution, as `NAME=VALUE`. Undefined if they are unknown. */
  readonly written: readonly string[] | undefined
  /** The files have the environment as a list, and not as a map. */
  readonly isList: boolean
}

/** A variable whose value is a list of words, such as JVMFLAGS. */
export interface WordsEdit {
  readonly variable: string
  /** The new word for each name, or null to delete it. */
  readonly words: Readonly<Record<string, string | null>>
  nameOf(word: string): string
}

export interface EnvironmentEdit {
  /** Null deletes a variable. */
  readonly variables?: Readonly<Record<string, string | null>>
  readonly list?: WordsEdit
}

const MAY_HAVE_SECRET = new RegExp(SECRET_STEM, 'i')

/** Omits the members that have no container of Compose. Throws `interrupted`. */
export async function servicesOf(members: readonly Executor[], signal: AbortSignal): Promise<readonly MemberService[]> {
  const services = members.map(async (member): Promise<MemberService[]> => {
    const inspection = await inspect(member, signal)
    const name = inspection && serviceOf(inspection.inspected)
    if (inspection === undefined || name === undefined) return []
    const project = await readComposeProject(inspection)
    const { environment } = project?.services[name] ?? {}
    const asWritten = (await project?.asWritten(name))?.environment
    const isList = Array.isArray(asWritten)
    return [
      {
        id: member.id,
        host: member.host,
        name,
        files: composeFilesOf(inspection.inspected).join(' and ') || 'the Compose file',
        project,
        environment: environment ? new Map(Object.entries(environment)) : variablesOf(inspection.inspected),
        written: isList ? asWritten : asWritten && Object.entries(asWritten).map((pair) => pair.join('=')),
        isList,
      },
    ]
  })
  return (await Promise.all(services)).flat()
}

/** Compose would substitute a single dollar sign. A JSON string is a YAML string too. */
const yamlString = (text: string): string => JSON.stringify(text.replaceAll('$', () => '$$'))

export function variableLine({ isList }: MemberService, name: string, value: string): string {
  return isList ? `- ${yamlString(`${name}=${value}`)}` : `${name}: ${yamlString(value)}`
}

/** The steps that make the edits. Services with the same edit share a step. Pure. */
export function environmentSteps(
  services: readonly MemberService[],
  editOf: (service: MemberService) => EnvironmentEdit,
): readonly string[] {
  const hasNamesakes = new Set(services.map(({ name }) => name)).size < services.length
  const labelOf = ({ name, host }: MemberService): string => (hasNamesakes ? `${name} on ${host}` : name)
  const edits = services.flatMap((service) => instructions(service, editOf(service)).map((text) => ({ service, text })))
  return [...groupDefinedBy(edits, ({ service, text }) => service.files + text).values()].map((group) => {
    const { service, text } = group[0]!
    return `In ${service.files}, in the environment of ${group.map((edit) => labelOf(edit.service)).join(', ')}, ${text}`
  })
}

function instructions(service: MemberService, { variables = {}, list }: EnvironmentEdit): readonly string[] {
  const words = Object.values(list?.words ?? {})
  const isWhole = list !== undefined && words.length > 0 && canShowValue(service, list.variable)
  const values = Object.entries(isWhole ? { ...variables, [list.variable]: editedWords(service, list) } : variables)
  const lines = values.flatMap(([name, value]) => (value === null ? [] : variableLine(service, name, value)))
  const deleted = values.flatMap(([name, value]) => (value === null ? name : []))
  return [
    ...(lines.length > 0 ? [['set:', ...lines].join('\n')] : []),
    ...(deleted.length > 0 ? [`delete ${deleted.join(' and ')}`] : []),
    ...(list === undefined || isWhole ? [] : wordInstructions(list)),
  ]
}

/** A value with a secret is not printed, and one with a reference would lose it. */
function canShowValue({ environment, written }: MemberService, variable: string): boolean {
  const value = environment.get(variable)
  if (value === undefined) return true
  return written?.includes(`${variable}=${value}`) === true && !value?.includes('$') && !MAY_HAVE_SECRET.test(value!)
}

function editedWords({ environment }: MemberService, { variable, words, nameOf }: WordsEdit): string {
  const present = environment.get(variable)?.match(/\S+/g) ?? []
  const kept = present.filter((word) => !Object.hasOwn(words, nameOf(word)))
  return [...kept, ...Object.values(words).filter((word) => word !== null)].join(' ')
}

function wordInstructions({ variable, words }: WordsEdit): readonly string[] {
  const added = Object.values(words).flatMap((word) => word?.replaceAll('$', () => '$$') ?? [])
  const deleted = Object.keys(words).filter((name) => words[name] === null)
  return [
    ...(added.length > 0
      ? [`append these words to ${variable}, in place of any with the same names:\n${added.join(' ')}`]
      : []),
    ...(deleted.length > 0 ? [`delete ${deleted.join(' and ')} from ${variable}`] : []),
  ]
}
