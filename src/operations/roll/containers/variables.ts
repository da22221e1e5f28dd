/* The environment variables that give a new container the settings of a refused edit. Pure. */

import { redactJvmFlag } from '../../../config/disclosure.ts'
import { keysOf } from '../../../config/file-membership.ts'
import { flagName } from '../../../config/launcher/flag-name.ts'
import { SUPER_DIGEST_KEY } from '../../../config/super-digest.ts'
import { type WantedFlags, withStartHeap } from '../../../hosts/launcher/flags.ts'
import { isSecretName } from '../../../support/secrets.ts'
import { changedKeys, type MemberDraft } from '../drafts/draft.ts'
import type { EnvironmentEdit, MemberService } from './services.ts'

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

/** Secrets are placeholders, except for a digest that zkops has computed, which the user could not fill in. */
function shownValue(settings: ReadonlyMap<string, string>, key: string, showsDigest: boolean): string | null {
  const isShown = !isSecretName(key) || (showsDigest && key === SUPER_DIGEST_KEY)
  if (!settings.has(key)) return null
  return isShown ? settings.get(key)! : 'SECRET'
}

const keyOf = (word: string): string => word.split('=', 1)[0]!

/** The edit of a service of the official image. The image writes ZOO_CFG_EXTRA last, so a key in it is changed there. */
export function officialEdit(
  draft: MemberDraft,
  { environment }: MemberService,
  showsDigest: boolean,
): EnvironmentEdit {
  const settings = keysOf(draft.after)
  const extraKeys = environment.get('ZOO_CFG_EXTRA')?.split(/\s+/).map(keyOf) ?? []
  const variables: Record<string, string | null> = {}
  const words: Record<string, string | null> = {}
  for (const key of changedKeys(draft)) {
    const value = shownValue(settings, key, showsDigest)
    if (key.startsWith('server.')) {
      const entries = [...settings].filter(([name]) => name.startsWith('server.'))
      variables.ZOO_SERVERS = entries.map((pair) => pair.join('=')).join(' ')
    } else if (Object.hasOwn(OFFICIAL_VARIABLES, key) && !extraKeys.includes(key)) {
      variables[OFFICIAL_VARIABLES[key]!] = value
    } else {
      // The image splits the variable at spaces, which a list such as "srvr, mntr" does not need.
      words[key] = value === null ? null : `${key}=${value.replaceAll(/, +/g, ',')}`
    }
  }
  return { variables, list: { variable: 'ZOO_CFG_EXTRA', words, nameOf: keyOf } }
}

/** The edit of the JVM flags of such a service. */
export function flagEdit(requested: WantedFlags, { environment }: MemberService): EnvironmentEdit {
  const wanted = withStartHeap(requested, environment.get('JVMFLAGS')?.split(/\s+/) ?? [])
  const words = Object.entries(wanted).map(([name, flag]) => [name, flag && redactJvmFlag(flag)])
  return { list: { variable: 'JVMFLAGS', words: Object.fromEntries(words), nameOf: flagName } }
}

/** An instruction that names the changed settings, for the official image as its variables. */
export function settingsAdvice(draft: MemberDraft, image: string | undefined, showsDigest: boolean): string {
  const settings = keysOf(draft.after)
  const assignment = (key: string, name = key): string => `${name}=${shownValue(settings, key, showsDigest)}`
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
