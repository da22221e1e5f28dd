/* Makes the jars of a running member usable on this machine. */

import { basename, join } from 'node:path'
import type { TargetServer } from '../../config/inventory/target.ts'
import { releaseOfJars, serverJars, surveyedRelease } from '../../hosts/class-path.ts'
import { isThisMachine } from '../../hosts/member-host.ts'
import { surveyHost } from '../../hosts/survey/survey.ts'
import { transfer } from '../../input/member/transfer.ts'
import type { Installation } from '../../sandbox/locate.ts'
import { contained } from '../../support/errors.ts'
import { controlOf, isRoot } from '../../support/owner/control.ts'
import type { TaskContext } from '../../support/progress.ts'

type MemberJars =
  | { readonly installation: Installation }
  /** `problem` is undefined if zkops has no access to the host. */
  | { readonly version?: string | undefined; readonly problem?: string }

const OTHERS_CAN_WRITE = 0o022

/** The jars of another host are copied into `directory`. Throws `interrupted`. */
export async function memberJars(server: TargetServer, directory: string, context: TaskContext): Promise<MemberJars> {
  if (server.exec === null && !(await isThisMachine(server.host))) return {}
  try {
    return await fetchJars(server, directory, context)
  } catch (error) {
    return { problem: `the jars of server ${server.id} cannot be read: ${contained(error, context.signal).message}` }
  }
}

async function fetchJars(server: TargetServer, directory: string, context: TaskContext): Promise<MemberJars> {
  const { id, host, ports } = server
  const { signal, progress } = context
  const { survey, failure } = await surveyHost(server, { signal, port: ports.client ?? ports.secure })
  if (failure !== undefined) throw failure
  if (survey?.process === undefined) {
    return { version: survey && surveyedRelease(survey), problem: `no process of server ${id} was found` }
  }

  const jars = await serverJars(server, survey, signal)
  const version = releaseOfJars(jars)
  if (version === undefined) {
    return { version: surveyedRelease(survey), problem: `the jars of server ${id} were not found` }
  }
  const foreignJar = isRoot() && (await isThisMachine(host)) ? jars.find(canOthersChange) : undefined
  if (foreignJar !== undefined) {
    return { version, problem: `root does not run ${foreignJar}, which another user can change` }
  }

  progress.step(`copying ZooKeeper ${version} from server ${id} …`)
  // Jars in different directories can have the same name.
  const copies = jars.map((path, i) => ({ path, copy: join(directory, `${id}-${i}-${basename(path)}`) }))
  await transfer(server, copies, 0, context)
  return { installation: { version, source: 'home', location: directory, classPath: copies.map(({ copy }) => copy) } }
}

/** Any user of this host can start a process that looks like a server, and a server's user may own its installation. */
function canOthersChange(path: string): boolean {
  const { users, isShared, stats } = controlOf(path)
  return users.length > 0 || isShared || ((stats?.mode ?? 0) & OTHERS_CAN_WRITE) !== 0
}
