/* Surveys the hosts of the members that an address or an inventory names. */

import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import { releaseOfJars, serverJars, surveyedRelease } from '../../../hosts/class-path.ts'
import { type SurveyResult, surveyHost } from '../../../hosts/survey/survey.ts'
import { contained } from '../../../support/errors.ts'

const TIMEOUT_MS = 10_000

export interface SurveyedMember extends SurveyResult {
  readonly server: InventoryServer
  /** The release that it runs, or that its next start would run. */
  readonly release?: string | undefined
}

/** A server without `exec` is sought on this machine. Throws `interrupted`. */
export function surveyMembers(servers: readonly InventoryServer[], signal: AbortSignal): Promise<SurveyedMember[]> {
  const surveyMember = async (server: InventoryServer): Promise<SurveyedMember> => {
    const port = server.ports.client ?? server.ports.secure
    try {
      const { survey, failure } = await surveyHost(server, { signal, port, timeoutMs: TIMEOUT_MS })
      const release = survey && (surveyedRelease(survey) ?? releaseOfJars(await serverJars(server, survey, signal)))
      return { server, survey, failure, release }
    } catch (error) {
      return { server, survey: undefined, failure: contained(error, signal) }
    }
  }
  return Promise.all(servers.map(surveyMember))
}
