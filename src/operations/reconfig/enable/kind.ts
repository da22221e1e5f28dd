/* `reconfig enable` as a rolling configuration change, which supplies the lint, the journal and the rollback. */

import { downtimeNotes, type RollMember, type RollView } from '../../../change/restart/view.ts'
import { parseProperties } from '../../../config/java/properties.ts'
import { rewriteProperties } from '../../../config/rewrite.ts'
import { hostKind } from '../../../config/topology.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { NOTHING_TO_UNDO } from '../../../support/plan-phrases.ts'
import { quoted } from '../../../support/shell-words.ts'
import { configKind, resumedConfig } from '../../roll/config/config.ts'
import type { ConfigDiff } from '../../roll/config/diff.ts'
import { hostOf } from '../../roll/members/host-access.ts'
import type { KindData, RollEnv, RollKind, RollKindOf } from '../../roll/work.ts'
import { reconfigFinding } from '../findings.ts'
import { linesOf } from '../observe/current-state.ts'
import { type Sessions, sessionsFor } from '../sessions.ts'
import { type Restart, undoOf } from './edits.ts'
import type { NewSuperuser } from './superuser.ts'
import type { MemberSurvey } from './survey.ts'
import { verifyEnabled } from './verify.ts'

export const KIND = 'reconfig enable'

type EnableData = KindData[typeof KIND]

interface KindOptions {
  readonly sessions: Sessions
  /** The superuser that is set up. A refused roll does not store a new password. */
  readonly superuser: NewSuperuser | undefined
  readonly show: (diffs: readonly ConfigDiff[]) => void
}

export async function enableKind(restarts: readonly Restart[], env: RollEnv, options: KindOptions): Promise<RollKind> {
  const view = env.observer.first
  const edits = new Map(restarts.map((restart) => [restart.member.id, restart.edits]))
  const buildConfig = ({ id }: RollMember, before: Uint8Array): Uint8Array | undefined =>
    edits.has(id) ? rewriteProperties(parseProperties(before), edits.get(id)!) : undefined
  // The edits may touch server.N entries. A member restarts even without edits, because its file may not be in effect.
  const configOptions = { membership: true, force: () => true, showsDigest: options.superuser?.exists !== false }
  const buildRoll = configKind({ config: buildConfig }, options.show, configOptions)
  const configRoll = await buildRoll(env)
  const standalone = restarts.find(({ member }) => member.state === 'standalone')
  const myid = standalone === undefined ? {} : await planMyid(standalone, env)
  const warnings = restartWarnings(restarts, view)
  const downtime = warnings.some(({ code }) => code === 'reconfig.downtime')
  const data: EnableData = { ...configRoll.data!, downtime, myid: myid.create ?? null }
  const manualUndo = `before any membership change, restore each zoo.cfg from ${data.folder}/old and run zkops roll restart`
  const undoCommand = undoOf(restarts, env.members.length, env.flags)
  return {
    ...asEnableKind(configRoll, data, env, options.sessions),
    credentials: options.sessions.credentials,
    refused: myid.refused ?? withLoginAdvice(configRoll.refused ?? null, options),
    findings: [...warnings, ...(configRoll.findings ?? [])],
    undo: downtime ? manualUndo : (undoCommand ?? `${NOTHING_TO_UNDO}: no file changes`),
    isUndoManual: downtime || undoCommand === undefined,
  }
}

/** A digest is of use to the operator only if the password is known, so a new password has to be stored first. */
function withLoginAdvice(refused: Refusal | null, { superuser }: KindOptions): Refusal | null {
  if (refused?.code !== 'refused.regenerated') return refused
  const login =
    superuser === undefined ? '' : ` --auth-user ${superuser.user} --password-file ${quoted(superuser.file)}`
  if (superuser?.exists === false) {
    const next = [
      `Create the password of a superuser: (umask 077; head -c 24 /dev/urandom | base64 >${quoted(superuser.file)})`,
      `Print the settings with its digest: zkops reconfig enable${login}`,
    ]
    return { ...refused, next }
  }
  const check = `Check the result, and record the login in any zkops.yaml: zkops reconfig enable${login}`
  return refused.next === undefined ? refused : { ...refused, next: [...refused.next, check] }
}

/** The new files already contain the digest, so a resume needs the password only for the final check. */
export function resumedEnable(data: EnableData): RollKindOf {
  return async (env) => {
    const { target } = env.found
    const noPrompt = (): Promise<string> => Promise.reject(new ZkopsError('usage', 'no password was given'))
    // If the password is not available without a prompt, the resume continues without a login.
    const sessions = await sessionsFor(target, noPrompt, env.signal).catch(() =>
      sessionsFor({ ...target, auth: null }, noPrompt, env.signal),
    )
    return asEnableKind(await resumedConfig(data)(env), data, env, sessions)
  }
}

/** Warns about restarts that make the service unavailable, and about a first entry that no other host can join. */
export function restartWarnings(restarts: readonly Restart[], view: RollView): readonly Finding[] {
  const ids = restarts.map(({ member }) => member.id)
  const outage = downtimeNotes(view, ids).map((note) => reconfigFinding('reconfig.downtime', 'warning', note))
  return [...outage, ...restarts.flatMap(loopbackWarnings)]
}

function loopbackWarnings({ member: { id, state }, edits }: Restart): readonly Finding[] {
  const entry = edits.get(`server.${id}`)
  if (state !== 'standalone' || entry == null) return []
  const { host } = linesOf([`server.${id}=${entry}`]).get(id)!.addresses[0]!
  if (hostKind(host) !== 'loopback') return []
  const message = `server.${id} would use the loopback address ${host}, so no server on another host could join. Changing it later needs another outage`
  const remedy = 'Before you continue, name the server by its host name in its address.'
  return [{ ...reconfigFinding('reconfig.loopback', 'warning', message), remedy }]
}

/**
 * Extends the single phase of a configuration roll: it creates a missing myid before the restart, fails if the server
 * is still standalone after it, and finally verifies that reconfig is enabled.
 */
function asEnableKind(configRoll: RollKind, data: EnableData, env: RollEnv, sessions: Sessions): RollKind {
  const { myid } = data
  const phase = configRoll.phases[0]!
  return {
    ...configRoll,
    kind: KIND,
    data,
    phases: [
      {
        ...phase,
        detail: (member) => `${phase.detail!(member)}${myid === null ? '' : ` and ${myid}`}`,
        async before(member) {
          if (myid !== null) await createMyid(member, myid, env)
          await phase.before!(member)
        },
        after: async (member) =>
          member.state === 'standalone'
            ? 'it is still standalone: its start script must run QuorumPeerMain'
            : phase.after!(member),
      },
    ],
    checks: () => verifyEnabled(env, sessions),
  }
}

interface MyidPlan {
  /** The file to create, if it does not exist. */
  readonly create?: string
  readonly refused?: Refusal
}

/** A standalone server needs a myid file before it can start as an ensemble of one. */
async function planMyid({ member, file }: MemberSurvey, env: RollEnv): Promise<MyidPlan> {
  const refuse = (why: string): MyidPlan => ({ refused: refusal('myid', why, { server: member.id }) })
  const inventoryServer = env.found.target.servers.find(({ id }) => id === member.id)
  const dataDir = [file?.get('dataDir'), inventoryServer?.dataDir].find((path) => path?.startsWith('/'))
  if (dataDir == null) {
    return refuse(`cannot create myid: dataDir of ${member.name} is relative. Set its absolute dataDir in zkops.yaml`)
  }
  const path = `${dataDir}/myid`
  const script = `if [ -e ${quoted(path)} ]; then head -n 1 ${quoted(path)}; elif [ -w ${quoted(dataDir)} ]; then echo missing; else echo denied; fi`
  const output = (await hostOf(member, env).run(script)).stdout.toString().trim()
  if (output === 'missing') return { create: path }
  if (output === 'denied') return refuse(`cannot create ${path}: the directory is not writable through "exec"`)
  if (output === String(member.id)) return {}
  return refuse(
    `${path} contains "${output}", but zkops.yaml lists the server with id ${member.id}. Correct one of them`,
  )
}

/** Creates the file atomically, and leaves an existing one unchanged. */
async function createMyid(member: RollMember, path: string, env: RollEnv): Promise<void> {
  const file = quoted(path)
  await hostOf(member, env).change(
    `create ${path} of ${member.name}`,
    `[ -e ${file} ] || echo ${member.id} | write_file ${file} "" 644`,
  )
}
