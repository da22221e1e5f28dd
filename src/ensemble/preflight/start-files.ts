/* Checks whether the server can open the non-data files that it needs at startup, and which have changed. Pure. */
import { isOn, settingOf } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import type { Survey } from '../survey/model.ts'
import { checkItem, no, type Outcome, passIfExamined } from './answer.ts'
import { UNKNOWN_USER } from './data.ts'
import { isAfterStart, type NextStart } from './next-start.ts'

export const QUORUM_STORES = ['ssl.quorum.keyStore.location', 'ssl.quorum.trustStore.location'] as const
const CLIENT_STORES = ['ssl.keyStore.location', 'ssl.trustStore.location'] as const

type Configured = Pick<NextStart, 'config'>

/** A leading "=" tells Java to use only this file. */
const jaasFiles = ({ config }: Configured): readonly string[] => {
  const file = config.flags.get('java.security.auth.login.config')?.value.replace(/^=?(file:\/*(?=\/))?/, '')
  return file === undefined ? [] : [file]
}

export function servesClientTls({ config }: Configured, release: Release): boolean {
  const inEntry = [...config.ensemble.servers.values()].some(({ secureClient }) => secureClient != null)
  const hasPort = inEntry || settingOf(config, 'secureClientPort') !== undefined
  return release.minor > 4 && (hasPort || isOn(config, 'client.portUnification', release))
}

/** The JAAS file and the TLS stores that the server would open. */
export function securityFiles(next: Configured, release: Release): readonly string[] {
  const valuesOf = (keys: readonly string[]) => keys.flatMap((key) => settingOf(next.config, key)?.value ?? [])
  const hasQuorumTls =
    release.minor > 4 && ['sslQuorum', 'portUnification'].some((key) => isOn(next.config, key, release))
  return [
    ...jaasFiles(next),
    ...valuesOf(hasQuorumTls ? QUORUM_STORES : []),
    ...valuesOf(servesClientTls(next, release) ? CLIENT_STORES : []),
  ]
}

/** Returns a message about the first path in `wanted` that the server is not allowed to read. */
export function unreadable(id: number, { paths }: Survey, wanted: readonly string[]): string | undefined {
  return wanted.flatMap((path) => {
    const permission = paths.get(path)?.readable
    return permission?.answer === 'no' ? [`server ${id} cannot read ${path}: ${permission.why}`] : []
  })[0]
}

/** `next` is a string if exec cannot read zoo.cfg, whose mode may still be known. */
export function judgeAccess(id: number, survey: Survey, next: NextStart | string, release: Release): Outcome {
  const { config, dynamic, myid } = survey.files
  const paths = [config, dynamic, myid].flatMap((file) => (file && file.status !== 'missing' ? [file.path] : []))
  if (typeof next !== 'string') paths.push(...securityFiles(next, release))
  const problem = unreadable(id, survey, paths)
  if (problem !== undefined) return no('config.rejected', problem, 'Make the file readable for the server')
  if (typeof next === 'string') return passIfExamined([{ subject: 'zoo.cfg', gap: next }])
  // The handshakes of the quorum are judged separately, and under another name for --accept.
  const quorumStores = QUORUM_STORES.map((key) => settingOf(next.config, key)?.value)
  const absent = securityFiles(next, release).find(
    (path) => survey.absent.includes(path) && !quorumStores.includes(path),
  )
  if (absent)
    return no('config.rejected', `${absent} does not exist on server ${id}`, 'Install the file, or correct its path')
  return passIfExamined(
    paths.map((path) => checkItem(path, survey.paths.get(path)?.readable.answer === 'yes', UNKNOWN_USER)),
  )
}

/** Most JVM flags and passwords cannot be validated in advance, so a file passes only if unchanged since startup. */
export function judgeLauncher(id: number, next: NextStart): Outcome {
  const { survey, config } = next
  const isChanged = (path: string): boolean => isAfterStart(survey, survey.paths.get(path)?.changedMs)
  const isRunning = survey.process?.startedAtMs !== undefined
  // A server that has started despite these files has a launcher that does not read them.
  const [fatal] = config.jvm !== null && (!isRunning || config.jvm.files.some(isChanged)) ? config.jvm.fatal : []
  if (fatal !== undefined) {
    const problem = `Java would not start on server ${id}: ${fatal.file}:${fatal.line}: ${fatal.message}`
    return no('config.jvm-flag-invalid', problem, 'Correct the flag')
  }
  const paths = [...new Set([...survey.launchers.map(({ path }) => path), ...jaasFiles(next)])]
  const changed = paths.filter(isChanged)
  return passIfExamined([
    checkItem('the process', isRunning, SETUP_GAPS.noProcess),
    checkItem('the time of its start', changed.length === 0, `${changed.join(', ')} changed after the start`),
    ...paths.map((path) => checkItem(path, survey.paths.has(path), `cannot find ${path}`)),
  ])
}
