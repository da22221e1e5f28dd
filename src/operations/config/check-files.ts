/* --check-files: checks the files and directories that the configuration refers to on this machine. */

import { existsSync, readdirSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { deviceFacts, type Mount, nearestExisting, readMounts } from '../../config/files/devices.ts'
import { isProblem } from '../../config/files/problem.ts'
import { readBytes } from '../../config/files/server-view.ts'
import { type JaasFile, parseJaas } from '../../config/java/jaas.ts'
import type { Member } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import type { DirectoryFacts, Facts } from '../../config/rules/rule.ts'
import { jaasPath } from '../../config/security/login-section.ts'
import { installedJars } from '../../datadir/installation/local.ts'
import { zxidFromName } from '../../datadir/names.ts'
import type { Finding } from '../../support/finding.ts'
import { checkClassPath } from './check-class-path.ts'
import { checkStores } from './check-stores.ts'

function readJaas(path: string | undefined): readonly [string, JaasFile][] {
  if (!path?.startsWith('/')) return []
  const bytes = readBytes(path)
  if (isProblem(bytes)) return []
  const isStrict = true
  return [[path, parseJaas(bytes.toString(), isStrict)]]
}

export interface CheckedFiles extends Required<Pick<Facts, 'directories' | 'jaas'>> {
  readonly findings: readonly Finding[]
}

export function checkAllFiles(members: readonly Member[], release: Release, user?: string): CheckedFiles {
  const mounts = readMounts()
  const paths = members.flatMap(({ settings }) =>
    ['dataDir', 'dataLogDir'].flatMap((key) => settings.get(key)?.value ?? []),
  )
  return {
    directories: new Map([...new Set(paths)].map((path) => [path, directoryFacts(path, mounts)])),
    jaas: new Map(members.map(jaasPath).flatMap(readJaas)),
    findings: [
      ...checkStores(members, release, user),
      ...members.flatMap((member) => checkClassPath(member, () => installedJars(resolve(member.file)))),
    ],
  }
}

function directoryFacts(path: string, mounts: readonly Mount[]): DirectoryFacts {
  const unknownFacts: DirectoryFacts = {
    device: null,
    freeBytes: null,
    fileSystem: null,
    mountOptions: [],
    rotational: null,
    disks: [],
    logs: 0,
    snapshots: 0,
    snapshotBytes: null,
  }
  try {
    const absolutePath = resolve(path)
    if (!existsSync(absolutePath)) {
      const { device, disks, rotational } = deviceFacts(nearestExisting(absolutePath), mounts)
      return { ...unknownFacts, device, disks, rotational }
    }
    return { ...deviceFacts(absolutePath, mounts), ...countFiles(join(absolutePath, 'version-2')) }
  } catch {
    return unknownFacts
  }
}

function countFiles(directory: string): Pick<DirectoryFacts, 'logs' | 'snapshots' | 'snapshotBytes'> {
  // A new data directory has no version-2 directory yet.
  const names = existsSync(directory) ? readdirSync(directory, { encoding: 'utf8' }) : []
  const zxidOf = (name: string): bigint | undefined => zxidFromName(name, 'snapshot')
  const snapshots = names.filter((name) => zxidOf(name) !== undefined)
  const [newest] = snapshots.toSorted((a, b) => (zxidOf(a)! < zxidOf(b)! ? 1 : -1))
  return {
    logs: names.filter((name) => zxidFromName(name, 'log') !== undefined).length,
    snapshots: snapshots.length,
    snapshotBytes: newest === undefined ? null : statSync(join(directory, newest)).size,
  }
}
