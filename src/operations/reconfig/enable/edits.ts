/* Derives from a survey which members must restart, and with which new settings. */

import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import { SUPER_DIGEST_KEY } from '../../../config/super-digest.ts'
import type { DigestLogin } from '../../../net/client/sasl/digest-md5.ts'
import type { Refusal } from '../../../support/change.ts'
import { quoted } from '../../../support/shell-words.ts'
import { planServerList, type ServerListPlan } from './list-edits.ts'
import { planSuperuser, type SuperuserPlan } from './superuser-edits.ts'
import type { MemberSurvey, Survey } from './survey.ts'

export interface Restart extends MemberSurvey {
  /** Empty if the settings are already in the file but not in effect. */
  readonly edits: ReadonlyMap<string, string>
}

export interface EnablePlan {
  readonly restarts: readonly Restart[]
  readonly refused: Refusal | null
}

export interface EditOptions {
  readonly login: DigestLogin | null
  readonly listed: readonly InventoryServer[]
  readonly assumeNoSuperuser: boolean
}

const REQUIRED = { reconfigEnabled: 'true', standaloneEnabled: 'false' }

/** Throws `usage` if a superuser is needed and no valid login is given. */
export function planEdits(
  survey: Survey,
  { login, listed: inventoryServers, assumeNoSuperuser }: EditOptions,
): EnablePlan {
  const leader = survey.members.find(({ member }) => ['leading', 'standalone'].includes(member.state))
  // If the leader's file was edited without a restart, the other files cannot be assumed to be in effect either.
  const areFilesUnapplied = survey.enabled === false && leader?.file?.get('reconfigEnabled')?.toLowerCase() === 'true'
  const restarts: Restart[] = []
  for (const memberSurvey of survey.members) {
    const superuser = planSuperuser(memberSurvey, login, assumeNoSuperuser)
    const list = planServerList(memberSurvey, survey, inventoryServers)
    const refused = superuser.refused ?? list.refused ?? null
    if (refused !== null) return { restarts: [], refused }
    // Without the file, every setting would count as missing, although reconfig is known to work.
    if (memberSurvey.file === null && survey.enabled === true && superuser.digest === undefined) continue

    const edits = editsOf(memberSurvey, list, superuser)
    if (edits.size > 0 || areFilesUnapplied || superuser.needsRestart === true) {
      restarts.push({ ...memberSurvey, edits })
    }
  }
  return { restarts, refused: null }
}

function editsOf({ file }: MemberSurvey, list: ServerListPlan, superuser: SuperuserPlan): ReadonlyMap<string, string> {
  const missingSettings = Object.entries(REQUIRED).filter(([key, value]) => file?.get(key)?.toLowerCase() !== value)
  const edits = new Map([...(list.edits ?? []), ...missingSettings])
  if (superuser.digest !== undefined) edits.set(SUPER_DIGEST_KEY, superuser.digest)
  return edits
}

/**
 * Returns the commands that restore the previous values, or undefined if no value changes. Unlike the old files, they
 * stay valid after a membership change. Corrected server.N entries are kept.
 */
export function undoOf(restarts: readonly Restart[], memberCount: number, flags: string): string | undefined {
  const idsBySettings = new Map<string, readonly number[]>()
  for (const { member, edits, file } of restarts) {
    const keys = [...Object.keys(REQUIRED), SUPER_DIGEST_KEY].filter((key) => edits.has(key))
    const settings = keys.map((key) => ` --set ${quoted(`${key}=${file?.get(key) ?? ''}`)}`).join('')
    if (settings !== '') idsBySettings.set(settings, [...(idsBySettings.get(settings) ?? []), member.id])
  }
  if (idsBySettings.size === 0) return undefined
  const commands = [...idsBySettings].map(([settings, ids]) => {
    const memberFlag = ids.length === memberCount ? '' : ` --member ${ids.join(',')}`
    return `zkops roll config${settings}${memberFlag}${flags}`
  })
  return commands.join(' && ')
}
