/* The server whose supervisor is sought, and what the inventory says about it. */
import type { Survey } from '../survey/model.ts'
import { type SurveyOptions, surveyHost } from '../survey/survey.ts'
import { commandAction, type HostRoute } from './command.ts'
import type { Actions, Sighting } from './model.ts'
import type { WrittenCommands } from './written.ts'

export interface Subject extends HostRoute {
  /** They identify the server on its host. */
  readonly locator: Pick<SurveyOptions, 'port' | 'dataDir' | 'dataLogDir'>
  readonly commands: WrittenCommands
  /** It has answered a query. */
  readonly responds: boolean
}

/** Throws `usage` if a command contains a secret, or a placeholder without a value. */
export function writtenActions({ commands, ...route }: Subject): Actions {
  const action = (verb: keyof WrittenCommands) =>
    commands[verb] ? commandAction(verb, commands[verb], route) : undefined
  return { restart: action('restart'), stop: action('stop'), start: action('start'), disable: action('disable') }
}

/** A written stop also replaces what else a removal would do. */
export function writtenFirst(subject: Subject, derived: Actions): Actions {
  const written = writtenActions(subject)
  const removal: Actions = written.stop === undefined ? derived : {}
  return {
    restart: written.restart ?? derived.restart,
    stop: written.stop ?? derived.stop,
    start: written.start ?? derived.start,
    finalStop: removal.finalStop,
    disable: written.disable ?? removal.disable,
  }
}

/** Throws the failures of `exec`. */
export async function surveySubject(
  { executor, locator }: Subject,
  signal: AbortSignal,
  { withInstallation = false } = {},
): Promise<Survey> {
  const { survey, failure } = await surveyHost(executor, { ...locator, signal, withInstallation, assumesUser: true })
  if (failure !== undefined) throw failure
  return survey!
}

/** Throws the failures of `exec`. */
export async function sightingOf(subject: Subject, signal: AbortSignal): Promise<Sighting | undefined> {
  const { state, dataDir } = await surveySubject(subject, signal)
  if (state === 'unknown') return undefined
  if (state !== 'absent') return 'runs'
  return dataDir?.status === 'present' ? 'absent' : 'not-here'
}
