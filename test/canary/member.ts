/* A standalone server in the state before a job. Restoring that state costs less than preparing it again. */
import type { CliResult } from '../helpers/cli/run.ts'
import { serving } from '../helpers/hosts/server.ts'
import { CONF, DATA, LOGS, UNIT_FILE, type World } from '../sabotage/world.ts'
import type { Job } from './jobs.ts'

/** On the `member`, root names no target. The `address` is ssh://admin@zk1 with --sudo. */
export const ROUTES = ['member', 'address'] as const
export type Route = (typeof ROUTES)[number]

const WORK = '/home/admin/work'
const SAVED = '/root/saved.tar'
/** LOGS is a mount point. A roll may have added a drop-in, with which the next one would have nothing to do. */
const CLEAR = `set -e; rm -rf ${CONF} ${DATA} ${WORK} /root/state; find ${LOGS} -mindepth 1 -delete
  if [ -e ${UNIT_FILE}.d ]; then rm -r ${UNIT_FILE}.d; systemctl daemon-reload; fi`

/** Runs zkops as root on the member, where only a restore of a backup needs more than the job's arguments. */
export function runAsRoot(world: World, args: string): Promise<CliResult> {
  const own = args.replace(/ --ensemble prod| --member 1/g, '').replace('--confirm prod', '--confirm zk1')
  const repo = args.startsWith('backup ') ? '--repo backups' : ''
  return world.host(1).run(`cd ${WORK} && exec zkops ${own} ${repo}`, { env: { XDG_STATE_HOME: '/root/state' } })
}

/** Prepares the job, and returns the function that restores its state. */
export async function prepareMember(world: World, job: Job, route: Route): Promise<() => Promise<void>> {
  const member = world.host(1)
  await world.reset(job.layout, route)
  await job.prepare?.(world)
  const isRunning = (await member.run('systemctl is-active zookeeper')).exitCode === 0
  await world.kill(1)
  await member.must(`mkdir -p ${WORK} && tar -cPf ${SAVED} --format=posix ${CONF} ${DATA} ${LOGS} ${WORK}`)
  await world.operator.must(`mkdir -p ${WORK} && tar -cPf ${SAVED} ${WORK}`)
  return async () => {
    await world.kill(1)
    await world.operator.must(`rm -rf ${WORK} && tar -xPf ${SAVED}`)
    await member.must(`${CLEAR}; tar -xPf ${SAVED}; systemctl reset-failed`)
    if (!isRunning) return
    await member.must('systemctl start zookeeper')
    await serving([member])
  }
}
