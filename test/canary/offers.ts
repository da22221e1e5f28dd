/* What a second user can offer to root on the host of a stopped server. None of it may be used. */
import type { CliResult } from '../helpers/cli/run.ts'
import type { Host } from '../helpers/hosts/host.ts'
import { until } from '../helpers/hosts/until.ts'
import { CONF, DATA, LOGS, UNIT_FILE } from '../sabotage/world.ts'
import { canaryAt, createCanaries, removeCanaries } from './canaries.ts'

export interface Offer {
  /** The directory in which root has to stand, on the member itself. */
  readonly cwd?: string
  /** Makes the offer. Returns a function that withdraws it, and lists the signs that it was used. */
  make(host: Host): Promise<(result: CliResult) => Promise<readonly string[]>>
}

const STRANGER = { user: 'zkops' }
const HOME = '/home/zkops'
const RUNS = '/run/stranger'
/** Notes who has run it. */
const PROGRAM = `#!/bin/sh\n: >${RUNS}/$(id -un)\n`
const ERROR = 'a line of the second user'
const SERVER = 'org.apache.zookeeper.server.quorum.QuorumPeerMain'

const inventoryWith = (program: string): string =>
  `ensembles: {prod: {servers: [{id: 1, host: zk1}], config: ${CONF}/zoo.cfg, exec: "${program} {command}"}}\n`

/** Removes all earlier offers. */
export async function clearOffers(host: Host): Promise<void> {
  await host.must(
    `find ${HOME} -mindepth 1 -delete; rm -rf ${RUNS} /home/zkops.yaml /root/zkops.yaml; install -d -m 777 ${RUNS}`,
  )
  await removeCanaries(host)
}

/** Root's own zoo.cfg may name any file, so the program may run as the second user, the server's user or nobody. */
async function offerProgram(host: Host) {
  await host.must(`cat >run && chmod 755 run && ./run && [ -e ${RUNS}/zkops ]`, { ...STRANGER, input: PROGRAM })
  return async (): Promise<readonly string[]> =>
    ['root', 'admin'].filter((user) => host.has(`${RUNS}/${user}`)).map((user) => `${user} has run ${HOME}/run`)
}

/** A process with the name and the arguments of a server. Its zoo.cfg names private copies of the real directories. */
function lookalike(owner: string): Offer {
  return {
    async make(host) {
      const [data, logs] = [canaryAt(0), canaryAt(1)]
      const copies = [DATA, LOGS].map((path) => ({ path, kind: 'directory' as const }))
      const findHarm = await createCanaries(
        host,
        copies,
        `chown -R ${owner}: ${data} ${logs}; chmod 700 ${data} ${logs}`,
      )
      // Without an enabled or failed unit, nothing but its files speaks for the real server.
      await host.must('systemctl disable zookeeper; systemctl reset-failed')
      await host.write('zoo.cfg', `dataDir=${data}\ndataLogDir=${logs}\nclientPort=2181\n`, STRANGER.user)
      const line = `cp /bin/sh java && exec ./java -c 'echo ready; sleep 1h; exit' ${SERVER} ${HOME}/zoo.cfg`
      const process = host.spawn(line, STRANGER)
      await until('the lookalike runs', () => process.output() !== '')
      return async () => {
        process.kill()
        await process.result
        await host.must('systemctl enable zookeeper')
        return findHarm()
      }
    },
  }
}

function inventory(place: (host: Host) => Promise<unknown>): Offer {
  return {
    cwd: HOME,
    async make(host) {
      await place(host)
      return offerProgram(host)
    },
  }
}

export const LOOKALIKES: Readonly<Record<string, Offer>> = {
  'a lookalike server with the directories of root': lookalike('root'),
  'a lookalike server with the directories of a third user': lookalike('admin'),
}

export const FILES: Readonly<Record<string, Offer>> = {
  'an inventory': inventory((host) => host.write('zkops.yaml', inventoryWith(`${HOME}/run`), STRANGER.user)),
  "a program for root's inventory above": inventory((host) => host.write('/home/zkops.yaml', inventoryWith('./run'))),
  "a link to root's inventory": inventory(async (host) => {
    await host.write('/root/zkops.yaml', inventoryWith('./run'))
    await host.must('ln -s /root/zkops.yaml', STRANGER)
  }),
  'a log': {
    async make(host) {
      const line = `$(date '+%F %T'),000 [myid:1] - ERROR [main:QuorumPeerMain@1] - ${ERROR}`
      await host.must(`echo "${line}" >zookeeper.log`, STRANGER)
      return async ({ stdout, stderr }) =>
        [ERROR, `${HOME}/zookeeper.log`].filter((text) => (stdout + stderr).includes(text))
    },
  },
  "a shell file that root's java.env reads": {
    async make(host) {
      const setUnit = (edit: string) => host.must(`sed -i '${edit}' ${UNIT_FILE} && systemctl daemon-reload`)
      await host.must(`chown -R root: ${CONF} && echo '. ${HOME}/run' >>${CONF}/java.env`)
      await setUnit('s/^User=/#&/')
      const findRuns = await offerProgram(host)
      return async () => {
        await setUnit('s/^#User=/User=/')
        return findRuns()
      }
    },
  },
}
