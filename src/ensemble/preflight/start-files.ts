/* Checks the permissions of the files that a start opens beside its data. Pure. */

import { isOn, settingOf } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { configuredStores, filesOfStore } from '../../config/security/configured-stores.ts'
import { jaasPath } from '../../config/security/login-section.ts'
import { denials, MAKE_READABLE, type ReadAccess } from '../../config/security/store.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { isUnknownStart, type NextStart, type UnknownStart } from '../../hosts/survey/next-start.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { checkItem, no, type Outcome, passIfExamined } from './answer.ts'
import { dependencyFault } from './unit.ts'

export const QUORUM_STORES = ['ssl.quorum.keyStore.location', 'ssl.quorum.trustStore.location'] as const

const CLIENT_STORES = ['ssl.keyStore.location', 'ssl.trustStore.location'] as const

type Configured = Pick<NextStart, 'config'>

function jaasFiles({ config }: Configured): readonly string[] {
  const path = jaasPath(config)
  return path == null ? [] : [path]
}

export function servesClientTls({ config }: Configured, release: Release): boolean {
  const hasSecureEntry = [...config.ensemble.servers.values()].some(({ secureClient }) => secureClient != null)
  const hasSecurePort = hasSecureEntry || settingOf(config, 'secureClientPort') !== undefined
  return release.minor > 4 && (hasSecurePort || isOn(config, 'client.portUnification', release))
}

/** The JAAS file and the TLS stores that the server would open. */
export function securityFiles(next: Configured, release: Release): readonly string[] {
  const configuredPaths = (keys: readonly string[]) => keys.flatMap((key) => settingOf(next.config, key)?.value ?? [])
  const hasQuorumTls =
    release.minor > 4 && ['sslQuorum', 'portUnification'].some((key) => isOn(next.config, key, release))

  const files = [...jaasFiles(next)]
  if (hasQuorumTls) files.push(...configuredPaths(QUORUM_STORES))
  if (servesClientTls(next, release)) files.push(...configuredPaths(CLIENT_STORES))
  return files
}

/** The password files of the stores in `securityFiles`. */
export function passwordFiles(next: Configured, release: Release): readonly string[] {
  const openedFiles = securityFiles(next, release)
  return configuredStores(next.config, release)
    .filter(({ location }) => openedFiles.includes(location.value))
    .flatMap((store) => {
      const [_storeFile, ...passwordPaths] = filesOfStore(next.config, store)
      return passwordPaths
    })
}

export function readAccessOf({ paths }: Survey): ReadAccess {
  return (path) => paths.get(path)?.readable
}

/** Returns a message about the paths in `wanted` that the server is not allowed to read. */
export function unreadable(id: number, survey: Survey, wanted: readonly string[]): string | undefined {
  const denied = denials(wanted, readAccessOf(survey))
  return denied.length === 0 ? undefined : `server ${id} ${denied.join('; it ')}`
}

/**
 * Checks that the server can read its configuration and security files. If exec cannot read zoo.cfg, `next` is the
 * reason for that. The file's mode may still be known, so denials are checked first.
 */
export function judgeAccess(id: number, survey: Survey, next: NextStart | UnknownStart, release: Release): Outcome {
  const { config, dynamic, myid } = survey.files
  const paths = [config, dynamic, myid].flatMap((file) => (file && file.status !== 'missing' ? [file.path] : []))
  if (!isUnknownStart(next)) paths.push(...securityFiles(next, release), ...passwordFiles(next, release))
  const problem = unreadable(id, survey, paths)
  if (problem !== undefined) return no('config.rejected', problem, MAKE_READABLE)
  const startFault = dependencyFault(id, survey)
  if (startFault !== undefined) return startFault
  if (isUnknownStart(next)) return passIfExamined([{ subject: 'zoo.cfg', gap: next }])

  // Missing quorum stores are left to the quorum TLS check, whose fault has its own name for --accept.
  const quorumStores = QUORUM_STORES.map((key) => settingOf(next.config, key)?.value)
  const absentFile = securityFiles(next, release).find(
    (path) => survey.absent.includes(path) && !quorumStores.includes(path),
  )
  if (absentFile) {
    return no(
      'config.rejected',
      `${absentFile} does not exist on server ${id}`,
      'Install the file, or correct its path',
    )
  }
  return passIfExamined(
    paths.map((path) => checkItem(path, survey.paths.get(path)?.readable.answer === 'yes', SETUP_GAPS.noUser)),
  )
}
