/*
 * Locates, reads and replaces a member's zoo.cfg, locally or through the member's `exec`. The content is passed on
 * standard input because it may contain secrets. The file is replaced atomically, and keeps its owner and mode.
 */

import { stat } from 'node:fs/promises'
import { actionMember, type RollMember } from '../../../change/restart/view.ts'
import { keysOf } from '../../../config/file-membership.ts'
import { isLocalHost } from '../../../hosts/member-host.ts'
import { locateMember, whyUnknown } from '../../../hosts/survey/locate.ts'
import { putFile } from '../../../io/replace-file.ts'
import { serverFiles } from '../../../sandbox/files.ts'
import { NEEDS_HOSTS } from '../../../support/advice.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { LIMITS, readBounded } from '../../../support/limits.ts'
import { realPathForWrite } from '../../../support/owner/control.ts'
import { call } from '../../../support/shell-words.ts'
import { hostOf, readMemberFile } from '../members/host-access.ts'
import type { RollEnv } from '../work.ts'

export interface MemberConfig {
  readonly file: string
  /** The file is on this machine, so neighbouring files can be read too. */
  readonly isLocal: boolean
}

/**
 * The paths of zoo.cfg by server id, for each roll. They are cached because a path is best discovered while the member
 * runs, and the member may be down when its file has to be restored.
 */
const configPathsByRoll = new WeakMap<RollEnv['actions'], Map<number, string>>()

/**
 * Locates a member's zoo.cfg: in the inventory, the sandbox, the cache, or else by inspecting its host. Throws `usage`
 * if the path is unknown, and the failure of `exec`.
 */
export async function configOf(member: RollMember, env: RollEnv): Promise<MemberConfig> {
  const { found, actions } = env
  const server = found.target.servers.find(({ id }) => id === member.id)
  const sandboxServer = actions.sandbox?.servers.find(({ id }) => id === member.id)
  const pathsById = configPathsByRoll.getOrInsertComputed(actions, () => new Map<number, string>())
  const sandboxFile = sandboxServer === undefined ? undefined : serverFiles(actions.sandbox!, sandboxServer).config
  const configuredFile = server?.config ?? sandboxFile
  const file = configuredFile ?? pathsById.get(member.id) ?? (await discoverConfigPath(member, env))
  pathsById.set(member.id, file)
  // The file counts as local if the inventory does not list the server, or gives it no `exec`.
  return { file, isLocal: server?.exec == null }
}

async function discoverConfigPath(member: RollMember, { actions, signal }: RollEnv): Promise<string> {
  const { host, clientPort: client, securePort: secure } = member.address
  const { exec, values } = actions.executor(actionMember(member), 'restart')
  const message = `the path of the zoo.cfg of server ${member.id} is unknown`
  if (exec === null && !isLocalHost(host)) {
    throw new ZkopsError('usage', `${message}: there is no access to its host`, { hint: NEEDS_HOSTS })
  }
  const { config, survey } = await locateMember({ ...values, exec, ports: { client, secure } }, { signal })
  if (config !== null) return config
  throw new ZkopsError('usage', `${message}: ${whyUnknown(survey)}`, {
    hint: 'Set config for the server in zkops.yaml.',
  })
}

/** Throws `input.*`, `stopped.command`, `refused.executor`. */
export async function readConfig(member: RollMember, env: RollEnv): Promise<Buffer> {
  const { file, isLocal } = await configOf(member, env)
  return isLocal ? readBounded(file, LIMITS.configuration) : readMemberFile(member, file, env)
}

/** Throws `stopped.*`, `refused.*`. */
export async function writeConfig(member: RollMember, bytes: Uint8Array, env: RollEnv): Promise<void> {
  const { file, isLocal } = await configOf(member, env)
  const errorPrefix = `cannot replace ${file} of ${member.name}`
  if (!keysOf(bytes).has('dataDir')) {
    throw new ZkopsError('refused.config', `${errorPrefix}: the new file has no dataDir`, { file })
  }
  // Root needs the script on this host too, because it writes as the user who controls the path.
  if (!isLocal || process.geteuid?.() === 0) {
    await hostOf(member, env).change(
      `replace ${file} of ${member.name}`,
      call('write_file', file, '', '', bytes.length),
      bytes,
    )
    return
  }
  // Replace the target of a symbolic link, not the link itself.
  const realFile = realPathForWrite(file)
  const stats = await stat(realFile)
  await putFile(realFile, bytes, { mode: stats.mode, owner: stats })
}
