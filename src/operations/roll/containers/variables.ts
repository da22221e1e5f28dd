/* The environment variables that give a new container the settings of a refused edit. Pure. */

import { keysOf } from '../../../config/file-membership.ts'
import { SUPER_DIGEST_KEY } from '../../../config/super-digest.ts'
import { isSecretName } from '../../../support/secrets.ts'
import { changedKeys, type MemberDraft } from '../drafts/draft.ts'

/** The settings that the official image writes from a variable of their own. */
const OFFICIAL_VARIABLES: Readonly<Record<string, string>> = {
  tickTime: 'ZOO_TICK_TIME',
  initLimit: 'ZOO_INIT_LIMIT',
  syncLimit: 'ZOO_SYNC_LIMIT',
  maxClientCnxns: 'ZOO_MAX_CLIENT_CNXNS',
  standaloneEnabled: 'ZOO_STANDALONE_ENABLED',
  'admin.enableServer': 'ZOO_ADMINSERVER_ENABLED',
  'autopurge.purgeInterval': 'ZOO_AUTOPURGE_PURGEINTERVAL',
  'autopurge.snapRetainCount': 'ZOO_AUTOPURGE_SNAPRETAINCOUNT',
  '4lw.commands.whitelist': 'ZOO_4LW_COMMANDS_WHITELIST',
}

/**
 * An instruction that names the changed settings, for the official image as its variables. Secrets are placeholders,
 * except for a digest that zkops has computed, which the user could not fill in.
 */
export function settingsAdvice(draft: MemberDraft, image: string | undefined, showsDigest: boolean): string {
  const settings = keysOf(draft.after)
  const assignment = (key: string, name = key): string => {
    const isShown = !isSecretName(key) || (showsDigest && key === SUPER_DIGEST_KEY)
    return `${name}=${isShown ? settings.get(key) : 'SECRET'}`
  }
  const changed = changedKeys(draft)
  const setKeys = changed.filter((key) => settings.has(key))
  const removedKeys = changed.filter((key) => !settings.has(key))

  const isOfficial = image === 'official'
  const ownVariables = setKeys.filter((key) => isOfficial && Object.hasOwn(OFFICIAL_VARIABLES, key))
  const entries = setKeys.filter((key) => isOfficial && key.startsWith('server.'))
  const others = setKeys.filter((key) => !ownVariables.includes(key) && !entries.includes(key))
  const listOf = (keys: readonly string[]): string => keys.map((key) => assignment(key)).join(' ')

  const clauses = ownVariables.map((key) => `set ${assignment(key, OFFICIAL_VARIABLES[key])}`)
  if (entries.length > 0) clauses.push(`put "${listOf(entries)}" into ZOO_SERVERS`)
  if (others.length > 0) clauses.push(isOfficial ? `add "${listOf(others)}" to ZOO_CFG_EXTRA` : `set ${listOf(others)}`)
  if (removedKeys.length > 0) clauses.push(`remove ${removedKeys.join(' and ')}`)
  return clauses.join(', ')
}
