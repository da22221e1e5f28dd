/* Decides whether a member can start with its new JVM flags, before any member is restarted. */

import { SECRET_READABLE } from '../../../change/secrets/exposure.ts'
import { flagName } from '../../../config/launcher/flag-name.ts'
import { whyManaged } from '../../../ensemble/config-source.ts'
import type { Judgement } from '../../../ensemble/judge-route.ts'
import { isSecretFlag, MAX_HEAP } from '../../../hosts/launcher/flags.ts'
import { javaComplaint } from '../../../hosts/launcher/java-trial.ts'
import { askHost } from '../../../hosts/supervisor/host.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import { call } from '../../../support/shell-words.ts'
import { adviceToApply } from '../containers/advice.ts'
import { rollFinding } from '../findings.ts'
import { accessAdvice, unwritableRefusal } from '../members/host-access.ts'
import type { RollEnv } from '../work.ts'
import { type PlannedFlags, routeOf } from './draft.ts'
import { overriddenByHeapSize, plannedHeapProblem } from './heap.ts'
import { isUnitFile } from './install.ts'

export const HEAP_RISK = 'heap'

/** Throws the failures of `exec`. */
export async function judgeFlags(planned: PlannedFlags, env: RollEnv): Promise<Judgement> {
  const { member, draft, next } = planned
  const { id, name } = member
  const route = routeOf(member, env)
  const paths = Object.keys(draft.after.files)
  const script = ['section denied', ...paths.map(ownerScript)]
  const output = await askHost(route, script, { signal: env.signal })
  const refuse = (refused: Refusal): Judgement => ({ refused, findings: [] })
  const [denied] = output.lines('denied')
  if (denied !== undefined) {
    const why = `cannot replace ${denied} of ${name}: permission denied. ${accessAdvice(route.executor.exec)}`
    return refuse(refusal('not-writable', why, { server: id, file: denied }))
  }
  for (const path of paths) {
    const unwritable = await unwritableRefusal(member, path, env)
    if (unwritable !== null) return refuse(unwritable)
  }
  // An undo restores saved files, which are not judged again.
  if (next === undefined) return { refused: null, findings: [] }

  const managed = await managedRefusal(planned, env)
  if (managed !== null) return refuse(managed)

  const findings: Finding[] = []
  const problem = plannedHeapProblem(planned, next.flags, env)
  if (problem !== undefined) {
    const message = `${name}: ${problem.message}`
    if (problem.isFatal && !env.accept.includes(HEAP_RISK)) {
      return refuse(refusal('heap', `${message}. Choose another --heap, or pass --accept ${HEAP_RISK}`))
    }
    findings.push(rollFinding('roll.heap', 'warning', message))
  }

  const [overridden] = overriddenByHeapSize(planned, next.flags)
  if (overridden !== undefined) {
    const problem = `${overridden} would have no effect on ${name}, because its launcher also passes ${MAX_HEAP}`
    return refuse(refusal('jvm-flag', `${problem}. Set the size with --heap`))
  }

  const complaint = await javaComplaint(next.launcher, next.flags)
  if (complaint !== undefined) {
    return refuse(refusal('jvm-flag', `the Java of ${name} does not start with the new flags: ${complaint}`))
  }

  const leak = secretLeak(planned)
  if (leak === undefined) return { refused: null, findings }
  if (!env.accept.includes(SECRET_READABLE)) return refuse(refusal(SECRET_READABLE, `${leak}. ${SECRET_ADVICE}`))
  return { refused: null, findings: [...findings, rollFinding('roll.secret-readable', 'warning', leak)] }
}

async function managedRefusal({ member, draft }: PlannedFlags, env: RollEnv): Promise<Refusal | null> {
  if (env.accept.includes('regenerated')) return null
  for (const [file, text] of Object.entries(draft.before.files)) {
    const why = whyManaged(text ?? '')
    if (why === undefined) continue
    const advice = await adviceToApply('zkops roll restart', env, [])
    return refusal('regenerated', `${file} of ${member.name} ${why}. ${advice}`, { server: member.id, file })
  }
  return null
}

/** Prints the path if the caller could not keep the file's owner, or reload its unit. Root can do both. */
function ownerScript(path: string): string {
  const isOwn = isUnitFile(path) ? 'false' : `${call('test', '!', '-e', path)} || ${call('test', '-O', path)}`
  return `[ "$(id -u)" = 0 ] || ${isOwn} || ${call('echo', path)}`
}

const SECRET_ADVICE = `Put a property zookeeper.KEY into zoo.cfg with --set KEY=VALUE. If the value is no secret, pass --accept ${SECRET_READABLE}`

function secretLeak({ draft }: PlannedFlags): string | undefined {
  const newFlags = Object.values(draft.after.flags).filter((flag) => flag !== null)
  const secretNames = newFlags.filter(isSecretFlag).map((flag) => flagName(flag))
  if (secretNames.length === 0) return undefined
  return `all users of a server's host could read ${secretNames.join(' and ')} in the process list`
}
