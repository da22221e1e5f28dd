/*
 * A zoo.cfg that was copied or generated for another host refers to a myid and a dynamic file that are not on this one.
 * Copies in its directory are read instead. Each gets an override from the configured path to the copy, and a finding.
 */

import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, relative } from 'node:path'
import type { Finding } from '../../support/finding.ts'
import { textOrEmptySync } from '../../support/text-or-empty.ts'

interface AdjacentFiles {
  readonly pathOverrides: ReadonlyMap<string, string>
  readonly findings: readonly Finding[]
}

export const NO_ADJACENT_FILES: AdjacentFiles = { pathOverrides: new Map(), findings: [] }

/** Finds files next to zoo.cfg that stand in for paths on another machine, as in the output of `config generate`. */
export function adjacentFiles(
  file: string,
  dataDir: string | undefined,
  dynamicFile: string | undefined,
): AdjacentFiles {
  const pathOverrides = new Map<string, string>()
  const besideConfig = (name: string) => join(dirname(file), name)
  const prefersCopies = isStaged(dirname(file), dynamicFile)
  if (dataDir !== undefined && (prefersCopies || !existsSync(dataDir))) {
    // A server resolves a relative path against its working directory.
    const candidates = isAbsolute(dataDir) ? ['myid'] : [join(dataDir, 'myid'), 'myid']
    const myidCopy = candidates.map(besideConfig).find(existsSync)
    if (myidCopy !== undefined) pathOverrides.set(`${dataDir}/myid`, myidCopy)
  }
  if (dynamicFile !== undefined && (prefersCopies || !existsSync(dynamicFile))) {
    const dynamicCopy = besideConfig(basename(dynamicFile))
    if (dynamicCopy !== file && existsSync(dynamicCopy)) pathOverrides.set(dynamicFile, dynamicCopy)
  }
  const findings = [...pathOverrides].map(([wanted, read]): Finding => {
    const message = `${relative(dirname(file), read)} next to the configuration was read instead of ${wanted}`
    return { code: 'config.read-beside', severity: 'info', level: 'INFO', message, file, evidence: { wanted, read } }
  })
  return { pathOverrides, findings }
}

/** Detects a generated member directory that is not installed. Its paths may belong to another server on this machine. */
function isStaged(directory: string, dynamicFile: string | undefined): boolean {
  if (!existsSync(join(directory, 'myid'))) return false
  // Without a dynamic file, the signs are the install script, and a directory that is named after its id. With one, the
  // directory is staged if its copy is not the file that zoo.cfg refers to.
  if (dynamicFile === undefined) {
    const isNamedAfterId = textOrEmptySync(join(directory, 'myid')).trim() === basename(directory)
    return isNamedAfterId || existsSync(join(directory, 'install.sh'))
  }
  const copy = join(directory, basename(dynamicFile))
  if (!isAbsolute(dynamicFile) || !existsSync(copy)) return false
  return !existsSync(dynamicFile) || realpathSync(dynamicFile) !== realpathSync(copy)
}
