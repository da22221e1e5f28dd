/* --check-files: whether the server's user can use dataDir and dataLogDir. */
import { join } from 'node:path'
import type { Member, Setting } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { type Level, lintFinding } from '../../config/rules/rule.ts'
import { isEnsembleMember } from '../../config/topology.ts'
import { judgeLocalStart } from '../../datadir/access/local.ts'
import { accessCommands, assumptionFindings } from '../../datadir/access/remedies.ts'
import { statOf } from '../../datadir/resolve/stores.ts'
import type { Finding } from '../../support/finding.ts'
import { accessFor } from './server-view.ts'

function directoryFinding({ file, key, line, value }: Setting, level: Level, message: string): Finding {
  return lintFinding('config.directory', level, message, { file, key, evidence: { line, directory: value } })
}

function pathFindings(setting: Setting): readonly Finding[] {
  const { key, value } = setting
  const stat = statOf(value)
  if (stat === undefined) return [directoryFinding(setting, 'LOW', `${key} ${value} does not exist`)]
  return stat.isDirectory() ? [] : [directoryFinding(setting, 'ERROR', `${key} ${value} is not a directory`)]
}

export async function checkDirectories(
  member: Member,
  release: Release,
  { user: given, signal }: { readonly user?: string | undefined; readonly signal: AbortSignal },
): Promise<readonly Finding[]> {
  const access = accessFor(member, given)
  if (access === undefined) return []
  const settings = ['dataLogDir', 'dataDir'].flatMap((key) => member.settings.get(key) ?? [])
  const settingOf = (path: string): Setting =>
    settings.find(({ value }) => path.startsWith(join(value, 'version-2'))) ?? settings.at(-1)!
  const paths = settings.toReversed().flatMap(pathFindings)
  const { user } = access
  if (user === undefined || paths.some(({ severity }) => severity === 'error')) return paths

  const role = isEnsembleMember(member) ? 'quorum' : 'standalone'
  const { obstacles, unknowns } = await judgeLocalStart(access, release, role, signal)
  const roots = [access.snapshots.path, access.logs.path]
  // config.free-space reports a disk that is nearly full.
  const faults = obstacles.filter(({ space, effect }) => space === undefined || effect !== 'risk')
  const faultFindings = faults.map((obstacle): Finding => {
    const { path, effect, problem } = obstacle
    const commands = accessCommands([obstacle], user, roots).join(' && ')
    const remedy = commands === '' ? 'Run zkops data doctor for the remedies.' : `Run as root: ${commands}`
    const level = effect === 'risk' ? 'MEDIUM' : 'ERROR'
    return { ...directoryFinding(settingOf(path), level, `the server ${problem}`), remedy }
  })

  const note = (code: `config.${string}`, message: string): Finding =>
    lintFinding(code, 'INFO', message, { file: member.file, key: 'dataDir' })
  const notes = assumptionFindings(user, [access.logs, access.snapshots]).map(({ message }) =>
    note('config.not-checked', `access to dataDir not checked: ${message}`),
  )
  const unknown = unknowns.find(({ fact }) => fact !== 'space')
  if (unknown !== undefined && user.doubt === undefined) {
    notes.push(note('config.not-checked', `dataDir not checked: the server's access to ${unknown.path} is unknown`))
  }
  notes.push(note('config.server-user', `permissions were checked for uid ${user.uid} (${user.source})`))
  return [...paths, ...faultFindings, ...notes]
}
