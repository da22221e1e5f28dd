/* `reconfig enable` as a rolling configuration change, which supplies the lint, the journal and the rollback. */
import { parseProperties } from '../../../config/java/properties.ts'
import { rewriteProperties } from '../../../config/rewrite.ts'
import type { Refusal } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { configKind, resumedConfig } from '../../roll/config.ts'
import type { ConfigDiff } from '../../roll/config-diff.ts'
import { hasQuorumWithout, type RollMember, type RollView, votersIn } from '../../roll/view.ts'
import type { KindData, RollEnv, RollKind, RollKindOf } from '../../roll/work.ts'
import { reconfigFinding } from '../findings.ts'
import { type Sessions, sessionsFor } from '../sessions.ts'
import { type Restart, undoOf } from './edits.ts'
import { createMyid, planMyid } from './myid.ts'
import { verifyEnabled } from './verify.ts'

export const KIND = 'reconfig enable'

type EnableData = KindData[typeof KIND]

interface KindOptions {
  readonly sessions: Sessions
  readonly allowDowntime: boolean
  readonly show: (diffs: readonly ConfigDiff[]) => void
}

export async function enableKind(restarts: readonly Restart[], env: RollEnv, options: KindOptions): Promise<RollKind> {
  const view = env.observer.first
  const edits = new Map(restarts.map((restart) => [restart.member.id, restart.edits]))
  const wanted = ({ id }: RollMember, before: Uint8Array): Uint8Array | undefined =>
    edits.has(id) ? rewriteProperties(parseProperties(before), edits.get(id)!) : undefined
  const base = await configKind(wanted, options.show, { membership: true, force: () => true })(env)
  const standalone = restarts.find(({ member }) => member.state === 'standalone')
  const myid = standalone === undefined ? {} : await planMyid(standalone, env)
  const outage = downtimeFindings(restarts, view)
  const downtime = outage.length > 0
  const data: EnableData = { ...base.data!, downtime, myid: myid.create ?? null }
  const accepted = !downtime || options.allowDowntime || votersIn(view).length === 1
  const restore = `before any membership change, restore each zoo.cfg from ${data.folder}/old and restart its server`
  return {
    ...extend(base, data, env, options.sessions),
    refused: myid.refused ?? base.refused ?? (accepted ? null : downtimeRefusal(outage[0]!)),
    findings: [...outage, ...(base.findings ?? [])],
    undo: downtime ? restore : (undoOf(restarts, env.members.length, env.flags) ?? 'nothing to undo: no file changes'),
  }
}

/** The new files already contain the digest, so a resume needs the password only for the final check. */
export function resumedEnable(data: EnableData): RollKindOf {
  return async (env) => {
    const { target } = env.found
    const noPrompt = (): Promise<string> => Promise.reject(new ZkopsError('usage', 'no password was given'))
    const sessions = await sessionsFor(target, noPrompt, env.signal).catch(() =>
      sessionsFor({ ...target, auth: null }, noPrompt, env.signal),
    )
    return extend(await resumedConfig(data)(env), data, env, sessions)
  }
}

/** Warns about the restarts that make the service unavailable. */
export function downtimeFindings(restarts: readonly Restart[], view: RollView): readonly Finding[] {
  const healthy = { ...view, members: view.members.map((member) => ({ ...member, ready: true })) }
  const needed = restarts.flatMap(({ member }) => (hasQuorumWithout(healthy, member.id) ? [] : [member.name]))
  if (needed.length === 0) return []
  const message = `downtime: ZooKeeper is unavailable to all clients while ${needed.join(' or ')} restarts`
  return [reconfigFinding('reconfig.downtime', 'warning', message)]
}

function downtimeRefusal({ message }: Finding): Refusal {
  const why = `${message}, because the other voters are not a quorum. To accept that, pass --allow-downtime`
  return { code: 'refused.no-spare', why, counterexample: null }
}

function extend(base: RollKind, data: EnableData, env: RollEnv, sessions: Sessions): RollKind {
  const { myid, downtime } = data
  const phase = base.phases[0]!
  return {
    ...base,
    kind: KIND,
    data,
    downtime,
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
