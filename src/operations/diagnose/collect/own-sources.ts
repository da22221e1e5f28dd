/* Selects the log sources on a member's host that are its own. Every reader of members' logs gets its sources here. */

import type { TargetServer } from '../../../config/inventory/target.ts'
import type { Survey } from '../../../hosts/survey/model.ts'
import { containerOf } from '../../../net/platform/container.ts'
import { packagedScript, runScript, type ScriptOptions } from '../../../net/remote/script.ts'
import { cutOffProblem } from './failures.ts'
import { logEvidence } from './log-evidence.ts'
import { ownershipOf } from './log-ownership.ts'
import { rotationsExpression } from './log-patterns.ts'
import { declaredPatterns, logSources, NOT_SERVER_LOGS, openPatterns } from './log-sources.ts'
import type { CollectionProblem } from './problems.ts'

export interface OwnSources {
  /** In the form of `logSources`. */
  readonly sources: readonly string[]
  /** An extended regular expression for the paths to skip. */
  readonly excluded: string
  readonly problems: readonly CollectionProblem[]
}

/** The entry of `logs` in the inventory that stands for the output of the container. */
export const CONTAINER = 'container'
export const JOURNAL = 'journal:'

const allOf = (sources: readonly string[]): OwnSources => ({ sources, excluded: NOT_SERVER_LOGS, problems: [] })

/** The inventory is taken at its word, and a container has only one server. */
export async function ownSources(
  server: TargetServer,
  survey: Survey,
  { signal, timeoutMs }: Pick<ScriptOptions, 'signal' | 'timeoutMs'>,
): Promise<OwnSources> {
  if (server.logs != null) return allOf(server.logs.filter((source) => source !== CONTAINER))
  const sources = logSources(survey)
  if (containerOf(server) !== undefined) return allOf(sources)

  const ownJournals = survey.installation?.units.map(({ name }) => JOURNAL + name) ?? []
  const args = [
    survey.files.config?.path ?? '',
    String(survey.process?.pid ?? ''),
    NOT_SERVER_LOGS,
    declaredPatterns(survey).join('\n'),
    ...sources.filter((source) => !ownJournals.includes(source)),
  ]
  const script = ['processes', 'log-owners'].map(packagedScript).join('\n')
  const { sections, failure } = await runScript(server, script, { signal, timeoutMs, args, name: 'exec' })
  if (failure !== undefined) {
    return { ...allOf([...ownJournals, ...openPatterns(survey)]), problems: [cutOffProblem(failure)] }
  }

  const { member, neighbours, logs } = logEvidence(sections, survey)
  const rejected = logs
    .map((log) => ({ ...log, ownership: ownershipOf(log, member, neighbours) }))
    .filter(({ ownership }) => ownership !== 'yes')
  const names = rejected.map(({ name }) => name)
  const unknownLogs = rejected.filter(({ ownership, isEmpty }) => ownership === 'unknown' && !isEmpty)
  return {
    sources: sources.filter((source) => !names.includes(source)),
    excluded: [NOT_SERVER_LOGS, ...names.filter((name) => name.startsWith('/')).map(rotationsExpression)].join('|'),
    problems: unknownLogs.map(({ name }) => unknownOwnerProblem(name)),
  }
}

function unknownOwnerProblem(name: string): CollectionProblem {
  const log = name.replace(JOURNAL, 'the journal of ')
  return { kind: 'log-shared', message: `${log} was not used: it may have records of another server on the host` }
}
