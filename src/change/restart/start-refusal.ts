/* Refuses a change whose start would fail, or would run the server as root. */
import { lastWriterOf } from '../../ensemble/restart/launch.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import type { RestartEnv } from './commands.ts'
import { actionMember, type RollMember } from './view.ts'

/** Matches a start script of ZooKeeper or Kafka, after any VAR=value words. Both run the server as their caller. */
const BARE_LAUNCHER = /^\s*(?:\w+=\S*\s+)*\S*(?:zkServer\.sh|zookeeper-server-start(?:\.sh)?)\s/

export function startRefusal(
  member: RollMember,
  survey: Survey | undefined,
  env: Pick<RestartEnv, 'actions' | 'accept'>,
  purpose: 'restart' | 'stop',
): Refusal | null {
  const { obstacle, stopObstacle, restart } = env.actions.supervisor(actionMember(member))
  if (obstacle) return obstacle
  const needsStop = purpose === 'stop' || restart === undefined
  if (needsStop && stopObstacle) return stopObstacle
  return rootStartRefusal(member, survey, env)
}

/** After such a start, the server's own user cannot use the new files. */
export function rootStartRefusal(
  member: RollMember,
  survey: Survey | undefined,
  { actions, accept }: Pick<RestartEnv, 'actions' | 'accept'>,
): Refusal | null {
  if (survey?.callerUid !== 0 || accept.includes('user')) return null
  const uid = survey.process === undefined ? lastWriterOf(survey) : survey.process.uid
  const launcher = actions
    .executor(actionMember(member), 'restart')
    .commands.find(({ verb, where, command }) => verb !== 'stop' && where === 'member' && BARE_LAUNCHER.test(command))
  if (!uid || launcher === undefined) return null
  const { owner } = survey.dataDir ?? {}
  const name = owner?.uid === uid && owner.user !== undefined ? owner.user : `'#${uid}'`
  const problem = `exec runs as root, so the ${launcher.verb} command would start ${member.name} as root instead of uid ${uid}`
  return refusal(
    'root-start',
    `${problem}. In zkops.yaml, set ${launcher.verb} to: sudo -n -u ${name} ${launcher.command}`,
  )
}
