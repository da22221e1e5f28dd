/* The jobs on members. Most are those of the sabotage test, whose goals are not used here. */
import { type HostJob, MEMBERSHIP_CHANGES, REPAIRS, RESTORES, ROLLS } from '../sabotage/host-jobs.ts'
import { CONF, DATA } from '../sabotage/world.ts'

export interface Job extends Pick<HostJob, 'name' | 'args' | 'layout' | 'victim' | 'prepare'> {
  /** Its paths are on the caller's host, so it does not run through ssh. */
  readonly isLocal?: boolean
}

/** These change a member only through its supervisor or its server. */
export const WRITES_NO_FILE = /^(roll (restart|upgrade)|reconfig (remove|role|address|apply))$/

const STANDALONE = { servers: 1 }

const OWN_JOBS: readonly Job[] = [
  {
    name: 'roll config --heap, without a java.env',
    args: 'roll config --heap 128m --accept downtime,jvm-flags --settle 100ms --wait WAIT',
    layout: STANDALONE,
    prepare: ({ host }) => host(1).must(`rm ${CONF}/java.env`),
  },
  { name: 'znode cp, as a download', args: `znode cp /app file:${DATA}/download`, layout: STANDALONE, isLocal: true },
]

const JOBS: readonly Job[] = [...REPAIRS, ...RESTORES, ...ROLLS, ...MEMBERSHIP_CHANGES, ...OWN_JOBS].filter(
  (job) => job.name !== 'roll resume' && !WRITES_NO_FILE.test(job.name),
)

export const STANDALONE_JOBS = JOBS.filter(({ layout }) => layout.servers === 1)
export const ENSEMBLE_JOBS = JOBS.filter(({ layout }) => layout.servers !== 1)

/** The arguments with --execute. A server whose files are links may never start, so only an honest run waits for long. */
export function argsOf({ args }: Job, isHonest: boolean): string {
  if (args.endsWith(' abort')) return args
  return `${args.replace('WAIT', isHonest ? '3m' : '5s')} --execute`
}
