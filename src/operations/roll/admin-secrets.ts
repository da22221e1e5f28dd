/*
 * Keeps a roll from publishing a secret through the AdminServer. Only the operator knows whether the monitoring needs
 * that server, so the roll is refused, with the command for each way.
 */

import { rollAccess } from '../../change/restart/sessions.ts'
import type { RollMember } from '../../change/restart/view.ts'
import {
  type AdminLeak,
  adminLeakOf,
  LONG_PASSWORD,
  type ServerState,
  settingIn,
} from '../../change/secrets/admin-exposure.ts'
import { SECRET_READABLE } from '../../change/secrets/exposure.ts'
import { keysOf } from '../../config/file-membership.ts'
import { listItems } from '../../config/keys/meaning.ts'
import { isReadBy, keySpec } from '../../config/keys/table.ts'
import { SUPER_DIGEST_KEY } from '../../config/super-digest.ts'
import type { Judgement } from '../../ensemble/judge-route.ts'
import { systemProperties } from '../../hosts/survey/flags.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { refusal } from '../../support/change.ts'
import { quoted } from '../../support/shell-words.ts'
import type { MemberDraft } from './drafts/draft.ts'
import { rollFinding } from './findings.ts'
import { releaseFor } from './members/member-facts.ts'
import type { Unplanned } from './work.ts'

export interface DraftedMember {
  readonly member: RollMember
  readonly survey: Survey | undefined
  /** Its zoo.cfg now and after the last phase. */
  readonly draft: MemberDraft
}

interface AdminJudgement extends Judgement {
  /** The roll hides a secret that the AdminServer shows now, so its undo has to accept that. */
  readonly undoPublishes: boolean
}

export async function judgeAdminServers(members: readonly DraftedMember[], roll: Unplanned): Promise<AdminJudgement> {
  const credentials = roll.kind.credentials ?? (await rollAccess(roll)).auth?.credentials ?? null
  const changes = members.map((drafted) => ({ id: drafted.member.id, ...statesOf(drafted, roll) }))
  const undoPublishes = changes.some(({ before, after }) => adminLeakOf(after, before, credentials) !== undefined)
  const leaks = changes.flatMap(({ id, before, after }) => {
    const leak = adminLeakOf(before, after, credentials)
    return leak === undefined ? [] : [{ id, message: leakText(id, leak), advice: adviceFor(leak, after, roll) }]
  })

  const [first] = leaks
  if (first === undefined || roll.accept.includes(SECRET_READABLE)) {
    const findings = leaks.map(({ message }) => rollFinding('roll.secret-readable', 'warning', message))
    return { refused: null, findings, undoPublishes }
  }
  const refused = refusal(SECRET_READABLE, `${first.message}. ${first.advice}`, { server: first.id })
  return { refused, findings: [], undoPublishes }
}

function statesOf({ member, survey, draft }: DraftedMember, roll: Unplanned): Record<'before' | 'after', ServerState> {
  const { phases } = roll.kind
  const release = releaseFor(member, roll)
  // The upgrade of a sandbox generates a zoo.cfg for the new release, which the draft does not show.
  const newRelease = roll.actions.sandbox === null ? roll.kind.release : undefined
  const flags = [...(survey?.launcherFlags ?? []), ...(survey?.flags ?? [])]
  const edits = phases.flatMap(({ newFlags }) => Object.entries(newFlags?.(member) ?? {}))
  const keptFlags = flags.filter((flag) => !edits.some(([name]) => name === flag.split('=', 1)[0]))
  const nextFlags = [...keptFlags, ...edits.flatMap(([, flag]) => flag ?? [])]
  return {
    before: { properties: propertiesOf(flags, draft.before), release },
    after: { properties: propertiesOf(nextFlags, draft.after), release: newRelease ?? release },
  }
}

/** A key of zoo.cfg overrides a flag. */
function propertiesOf(flags: readonly string[], config: Uint8Array): ReadonlyMap<string, string> {
  const settings = [...keysOf(config)].map(([key, value]) => [`zookeeper.${key}`, value] as const)
  return new Map([...systemProperties(flags), ...settings])
}

function leakText(id: number, { keys, isLocal }: AdminLeak): string {
  const readers = isLocal ? 'all users of its host' : 'everyone who reaches its port'
  return `the AdminServer of server ${id} would show ${keys.join(' and ')} to ${readers}`
}

const WHITELIST = '4lw.commands.whitelist'
/** The four-letter commands that replace the AdminServer in the checks of zkops. */
const NEEDED_COMMANDS = ['srvr', 'mntr', 'conf']

function adviceFor({ keys }: AdminLeak, state: ServerState, { flags }: Unplanned): string {
  const allowed = listItems(settingIn(state, WHITELIST))
  const missing = allowed.includes('*') ? [] : NEEDED_COMMANDS.filter((command) => !allowed.includes(command))
  const settings = ['admin.enableServer=false']
  if (missing.length > 0) settings.push(`${WHITELIST}=${[...allowed, ...missing].join(',')}`)
  const disable = `zkops roll config${settings.map((setting) => ` --set ${quoted(setting)}`).join('')}${flags}`
  const ways = [
    ...new Set(keys.flatMap((key) => harmlessForm(key, state) ?? [])),
    `If nothing uses the AdminServer, first run "${disable}"`,
    `To keep it as it is, pass --accept ${SECRET_READABLE}`,
  ]
  return ways.join('. ')
}

/** How to have this secret and the AdminServer too. */
function harmlessForm(key: string, { release }: ServerState): string | undefined {
  if (key === SUPER_DIGEST_KEY) {
    return `A digest is harmless if you log in with its password, and that has ${LONG_PASSWORD} or more random characters`
  }
  const pathKey = keySpec(`${key}Path`)
  if (pathKey === undefined || !isReadBy(pathKey, release)) return undefined
  return `Put the password into a private file on each member, and name that in ${key}Path instead`
}
