/* Tells the reader of a history that the servers also record who made each change. */

import { basename } from 'node:path'
import type { TargetServer } from '../config/inventory/target.ts'
import { isLocalHost } from '../hosts/member-host.ts'
import { systemProperties } from '../hosts/survey/flags.ts'
import { isUnknownStart, nextStartOf } from '../hosts/survey/next-start.ts'
import { surveyHost } from '../hosts/survey/survey.ts'
import { nullUnlessFatal } from '../support/errors.ts'
import { quoted } from '../support/shell-words.ts'

/** Undefined unless this member is known to write an audit log. */
export async function auditAdvice(server: TargetServer, signal: AbortSignal): Promise<string | undefined> {
  const { id, host, exec, ports } = server
  if (exec === null && !isLocalHost(host)) return undefined
  const response = await surveyHost(server, { signal, port: ports.client ?? ports.secure }).catch(nullUnlessFatal)
  const survey = response?.survey
  const nextStart = nextStartOf(id, survey)
  if (survey === undefined || isUnknownStart(nextStart)) return undefined

  const setting = nextStart.config.settings.get('audit.enable')?.value
  const value = setting ?? systemProperties(survey.flags).get('zookeeper.audit.enable')
  if (value?.toLowerCase() !== 'true') return undefined
  const file = survey.logging.openFiles.find(({ path }) => /audit/i.test(basename(path)))?.path
  const flag = file === undefined ? ' --audit with the path of its log.' : `: --audit ${quoted(file)}`
  return `Server ${id} has an audit log. For the users and client addresses, add${flag}`
}
