/* What a host needs to run a copy of a member's service. */

import { posix } from 'node:path'
import { distinctBy } from '../../../support/group.ts'
import { type InstallPaths, type Requirements, SERVICE_PATH } from '../generate/service.ts'
import { type Moves, movedPath, type ServiceCopy } from './copy.ts'
import type { Peer } from './peer.ts'

const PATH_IN_TEXT = /\/[^\s"':;}]*/g

interface Installation {
  readonly copy: ServiceCopy
  readonly moves: Moves
  readonly confPaths: ReadonlyMap<string, string>
  /** The contents of the copied and generated files. */
  readonly texts: readonly string[]
}

/** What the new host must already have, because the install script does not supply it. */
export function peerRequirements(
  peer: Peer,
  target: InstallPaths,
  { copy, moves, confPaths, texts }: Installation,
): Requirements {
  const { launcher, java } = peer
  const installedPaths = [...confPaths.values(), ...copy.files.map(({ path }) => path)]
  const coveredPaths = [launcher, peer.config, ...peer.files.map(({ path }) => path)]
  const programs = peer.programs.filter((path) => !coveredPaths.includes(path))
  // The server's own directories are given to its user anyway.
  const directories = [...(copy.confDir ? [copy.confDir] : []), ...copy.directories].filter(
    ({ path }) => path !== target.dataDir && path !== target.logDir,
  )
  return {
    launcher,
    java: requiredJava(java, texts),
    groups: [...peer.memberOf, ...peer.groups],
    ownFiles: peer.neededFiles.filter((path) => !installedPaths.includes(path)),
    serviceFiles: [...new Set([...peer.privateFiles, ...programs])].map((path) => movedPath(path, moves)),
    variableFiles: copy.files.filter((file) => file.hasVariables && file.unless === undefined).map(({ path }) => path),
    directories: distinctBy(directories, ({ path }) => path),
  }
}

/** A launcher's file may compute the path of Java, so the member's is required only if one of the texts has it. */
function requiredJava(java: string | undefined, texts: readonly string[]): string | undefined {
  if (java === undefined) return undefined
  const paths = new Set(texts.flatMap((text) => text.match(PATH_IN_TEXT) ?? []).map((path) => posix.resolve(path)))
  if (paths.has(posix.normalize(java))) return java
  if (SERVICE_PATH.includes(posix.dirname(java))) return 'java'
  return [posix.dirname(java), posix.join(java, '../..')].some((path) => paths.has(path)) ? java : undefined
}
