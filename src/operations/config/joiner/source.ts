/* The configuration that a joiner's files are copied from: local files, or a member's files read through its executor. */

import { dirname, join, resolve } from 'node:path'
import { configsAt } from '../../../config/files/find-configs.ts'
import { loadMember } from '../../../config/files/load.ts'
import { modeForCopies } from '../../../config/files/read-by-others.ts'
import { requireReadable } from '../../../config/files/read-member.ts'
import { readBytes } from '../../../config/files/server-view.ts'
import { COMPANION_NAMES, type JoinerFile } from '../../../config/joiner/joiner.ts'
import { type Member, type Setting, settingOf } from '../../../config/member.ts'
import { withPeerHosts } from '../../../config/peer-hosts.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import type { MemberHost } from '../../../ensemble/member-host.ts'
import { isCode, ZkopsError } from '../../../support/errors.ts'
import { namesIn } from '../../../support/file-status.ts'
import type { Finding } from '../../../support/finding.ts'
import { quoted } from '../../../support/shell-words.ts'
import { companionsOf, launcherOf } from './member-files.ts'
import { DEFAULT_UNIT, type MemberUnit, unitOf } from './service.ts'

export interface Source {
  /** The first member is copied, and the others must agree with it. */
  readonly members: readonly Member[]
  readonly companions: readonly JoinerFile[]
  /** The mode of the new files, or undefined for the default. */
  readonly mode: number | undefined
  readonly unit?: MemberUnit | undefined
  readonly findings?: readonly Finding[]
}

/** Throws `input.*`. */
export function localSource(path: string): Source {
  const loaded = configsAt(path).map(({ file }) => requireReadable(loadMember(file)).member)
  const lists = loaded.map(({ ensemble }) => ensemble)
  const members = loaded.map((member) => ({ ...member, ensemble: withPeerHosts(member.ensemble, lists) }))
  const base = members[0]!
  return { members, companions: companionsOf(base), mode: modeForCopies(base), unit: unitBeside(base) }
}

/** `config generate` puts the unit next to zoo.cfg. */
function unitBeside(member: Member): MemberUnit | undefined {
  const directory = dirname(member.file)
  const name = namesIn(directory).find((one) => /^zookeeper(-\d+)?\.service$/.test(one))
  const bytes = name === undefined ? 'missing' : readBytes(join(directory, name))
  if (typeof bytes === 'string') return undefined
  const text = Buffer.from(bytes).toString()
  const installed = dirname(settingOf(member, 'dynamicConfigFile')?.value ?? resolve(member.file))
  return { text, config: `${/\bZOOCFGDIR=(\/[^\s"']*)/.exec(text)?.[1] ?? installed}/zoo.cfg` }
}

/** Reads the files of the first of these members whose executor works. Otherwise returns the reason. */
export async function inventorySource(
  target: Target,
  ids: readonly number[],
  signal: AbortSignal,
): Promise<Source | string> {
  const { isLocalHost, memberHost } = await import('../../../ensemble/member-host.ts')
  const { memberActions } = await import('../../../ensemble/member-actions.ts')
  const { configPathOf } = await import('../../../ensemble/survey/locate.ts')
  const actions = await memberActions({ target, members: [], exec: undefined, timeoutMs: target.timeoutMs })
  let problem = 'the inventory has no "config" and "exec" for a running member'
  for (const server of target.servers.filter(({ id }) => ids.includes(id))) {
    const { id, exec } = server
    const config = await configPathOf(server, signal)
    if (config === null || (exec === null && !isLocalHost(server.host))) continue
    const host = (): MemberHost =>
      memberHost(exec, actions.executor({ ...server, clientPort: server.ports.client }, 'restart').values, signal)
    const read = async (file: string): Promise<Buffer | null> => {
      const bytes = await host().read(file)
      if (bytes === 'denied')
        throw new ZkopsError('stopped.command', `cannot read ${file} of server ${id}: permission denied`)
      return bytes === 'missing' ? null : bytes
    }
    try {
      const zooCfg = await read(config)
      problem = `${config} does not exist on server ${id}`
      if (zooCfg === null) continue
      const companions: JoinerFile[] = []
      for (const name of COMPANION_NAMES) {
        const bytes = await read(join(dirname(config), name))
        if (bytes !== null) companions.push({ name, bytes })
      }
      const unitOutput = await host().run(`systemctl cat ${quoted(unitOf(server) ?? DEFAULT_UNIT)}`)
      const unit = unitOutput.exitCode === 0 ? { text: unitOutput.stdout.toString(), config } : undefined
      // The files may contain secrets, and their original mode is unknown.
      return { members: [memberOf(id, config, zooCfg, companions)], companions, mode: 0o600, unit }
    } catch (error) {
      if (!isCode(error, 'stopped.command', 'refused.executor', 'usage')) throw error
      problem = error.message
    }
  }
  return problem
}

function memberOf(id: number, file: string, zooCfg: Buffer, companions: readonly JoinerFile[]): Member {
  const { member } = requireReadable(loadMember(file, zooCfg))
  const jvm = launcherOf(companions)
  const flags = [...(jvm?.properties ?? [])].map(([key, { value, line }]): [string, Setting] => [
    key,
    { key, value, file: jvm!.file, line },
  ])
  return { ...member, jvm, flags: new Map(flags), dynamic: null, myid: { state: 'id', id: BigInt(id) } }
}
