/* A server may keep using the TLS stores that it loaded at its start, so a handshake does not test the files on disk. */
import { settingOf } from '../../config/member.ts'
import { DEFAULT_RELEASE_LINE, nearestRelease } from '../../config/release.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import type { Answer } from '../../ensemble/preflight/answer.ts'
import { isAfterStart, nextStartOf, predatesConfig, SLACK_MS } from '../../ensemble/preflight/next-start.ts'
import type { Survey } from '../../ensemble/survey/model.ts'
import { idOf, type ObservedMember } from '../../net/observe/model.ts'

const LOCATIONS = ['ssl.keyStore.location', 'ssl.trustStore.location']

/** Opens the client stores only if they, or zoo.cfg, have changed since the server started. */
export async function changedClientStores(
  member: ObservedMember,
  survey: Survey | undefined,
  { servers }: Target,
  signal: AbortSignal,
): Promise<readonly Answer[]> {
  const { answer } = member
  const id = idOf(member) ?? 0
  // A server whose only port fails its handshakes reports no release.
  const [next, release] = [nextStartOf(id, survey), nearestRelease(answer?.version ?? DEFAULT_RELEASE_LINE)]
  if (typeof next === 'string' || release === undefined || (answer === null && next.survey.process === undefined))
    return []
  const { config, dynamic } = next.survey.files
  // The server itself rewrites zoo.cfg with each new dynamic file.
  const isEdited = predatesConfig(survey) && config!.modifiedMs! > (dynamic?.modifiedMs ?? 0) + SLACK_MS
  const hasChanged = (path: string): boolean =>
    isEdited || next.survey.absent.includes(path) || isAfterStart(survey, next.survey.paths.get(path)?.changedMs)
  if (!LOCATIONS.flatMap((key) => settingOf(next.config, key)?.value ?? []).some(hasChanged)) return []
  const { checkClientStores } = await import('../../ensemble/network/client-stores.ts')
  const executor = servers.find((server) => server.id === id) ?? null
  return checkClientStores(
    { id, answer, release, survey, executor, votes: false, expected: null, storesMembership: false },
    signal,
  )
}
