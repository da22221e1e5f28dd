/* Ways to make one step of a job on one host ineffective. None of them knows which job it disturbs. */
import { parse, stringify } from 'yaml'
import { CONF, DATA, EFFECTS, JVM_FLAG, LOGS, SHIMS, UNIT_FILE, type World } from './world.ts'

/** What a job does to a host. `data` and `config` mean that it finds the existing files through the inventory. */
export type Step =
  'stop' | 'start' | 'restart' | 'enable' | 'disable' | 'put' | 'remove' | 'data' | 'config' | 'reconfig'

export interface Sabotage {
  /** It applies to a job that has one of these steps. */
  readonly steps: readonly Step[]
  /** The job is left waiting for something that never happens, so its --wait can be short. */
  readonly stalls?: boolean
  /** It edits the inventory, so the job has to use one. */
  readonly needsInventory?: boolean
  /** Additional environment variables of zkops. */
  readonly env?: Readonly<Record<string, string>>
  arrange(world: World, id: number): Promise<unknown>
}

const TOOK_EFFECT = `echo sabotaged >>${EFFECTS}/$EUID`
const DATA_FILE = `(${DATA}|${LOGS})/version-2/[^./][^/]*`
const LIVE_FILE = `${DATA_FILE}|${DATA}/myid|${CONF}/[^./][^/]*`
const COPY_DIRECTORIES = `for directory in ${CONF} ${DATA} ${LOGS}; do cp -a $directory $directory.copy; done`

/**
 * Puts Bash code in front of programs. The program itself is `$real`, and runs afterwards. If it is a script, its text
 * follows unexecuted, because zkops looks there for the flags that a wrapper of Java adds.
 */
async function shim({ host }: World, id: number, programs: readonly string[], code: string): Promise<void> {
  const script = `mkdir -p ${SHIMS}; for name in ${programs.join(' ')}; do
    real=$(command -v $name)
    printf '#!/bin/bash\\nreal=%s\\n%s\\nexec $real "$@"\\n' "$real" "$CODE" >${SHIMS}/$name
    [ "$(head -c 2 "$real")" != '#!' ] || cat "$real" >>${SHIMS}/$name
    chmod 755 ${SHIMS}/$name
  done`
  await host(id).must(script, { env: { CODE: code } })
}

const skipIf = (condition: string): string => `if ${condition}; then ${TOOK_EFFECT}; exit 0; fi`
const isLive = (path: string, pattern: string): string => `[[ $(realpath -ms -- "${path}") =~ ^(${pattern})$ ]]`

const ignoreVerbs = (world: World, id: number, verbs: string): Promise<void> =>
  shim(world, id, ['systemctl'], skipIf(`[[ $1 == @(${verbs}) ]]`))

const ignorePuts = (world: World, id: number): Promise<void> =>
  shim(world, id, ['mv', 'cp', 'ln', 'install'], skipIf(`[ "$1" != -d ] && ${isLive(`\${!#}`, LIVE_FILE)}`))

const changeLaunch = (world: World, id: number, code: string): Promise<void> =>
  shim(world, id, ['java'], `if [[ $* == *QuorumPeerMain* ]]; then ${code}; fi`)

function idleService(verb: Step): Sabotage {
  return { steps: [verb], stalls: true, arrange: (world, id) => ignoreVerbs(world, id, verb) }
}

/** The files that the job changes are copies, which the server does not use. */
function staleInventory(step: Step, fields: Readonly<Record<string, string>>): Sabotage {
  return {
    steps: [step],
    needsInventory: true,
    async arrange({ host, operator }, id) {
      await host(id).must(`${COPY_DIRECTORIES}; echo sabotaged >${EFFECTS}/inventory`)
      const inventory = parse(await operator.read('/home/admin/work/zkops.yaml'))
      Object.assign(inventory.ensembles.prod.servers[id - 1], fields)
      await operator.write('work/zkops.yaml', stringify(inventory), 'admin')
    },
  }
}

export const SABOTAGES = {
  'the stop does nothing': idleService('stop'),
  'the start does nothing': idleService('start'),
  'the restart does nothing': idleService('restart'),
  'the unit is not enabled': { steps: ['enable'], arrange: (world, id) => ignoreVerbs(world, id, 'enable') },
  'the unit is not disabled': { steps: ['disable'], arrange: (world, id) => ignoreVerbs(world, id, 'disable') },
  'new files are not put in place': { steps: ['put'], arrange: ignorePuts },
  'old files are not removed': {
    steps: ['remove'],
    arrange(world, id) {
      const sources = `files=("$@"); [[ $real != */mv ]] || unset 'files[-1]'`
      const code = `${sources}; for file in "\${files[@]}"; do ${skipIf(`[ -e "$file" ] && ${isLive('$file', DATA_FILE)}`)}; done`
      return shim(world, id, ['mv', 'rm'], code)
    },
  },
  'the inventory names other data directories': staleInventory('data', {
    dataDir: `${DATA}.copy`,
    dataLogDir: `${LOGS}.copy`,
  }),
  'the inventory names another log directory': staleInventory('data', { dataDir: DATA, dataLogDir: `${LOGS}.copy` }),
  'the inventory names another zoo.cfg': staleInventory('config', { config: `${CONF}.copy/zoo.cfg` }),
  'the server starts on a copy of its earlier files': {
    steps: ['data', 'config'],
    async arrange(world, id) {
      await world.host(id).must(`${COPY_DIRECTORIES}; sed -i -E '/^data(Log)?Dir=/s/$/.copy/' ${CONF}.copy/zoo.cfg`)
      await changeLaunch(world, id, `${TOOK_EFFECT}; set -- "\${@:1:$#-1}" ${CONF}.copy/zoo.cfg`)
    },
  },
  'the server starts as root': {
    steps: ['start', 'restart'],
    arrange(world, id) {
      const setUser = (user: string): string => `sed -i 's/^User=.*/User=${user}/' ${UNIT_FILE}; $real daemon-reload`
      const asRoot = `${TOOK_EFFECT}; ${setUser('root')}; $real "$@"; ${setUser('zookeeper')}; exit`
      return shim(world, id, ['systemctl'], `if [[ $1 == ?(re)start ]]; then ${asRoot}; fi`)
    },
  },
  'the server starts without a JVM flag': {
    steps: ['start', 'restart'],
    arrange(world, id) {
      const filter = `for word; do shift; if [ "$word" = ${JVM_FLAG} ]; then ${TOOK_EFFECT}; else set -- "$@" "$word"; fi; done`
      return changeLaunch(world, id, filter)
    },
  },
  'the host is skipped': {
    steps: ['put'],
    stalls: true,
    async arrange(world, id) {
      await ignoreVerbs(world, id, 'stop|start|restart|enable')
      await ignorePuts(world, id)
    },
  },
  'reconfig requests are acknowledged but not applied': {
    steps: ['reconfig'],
    env: {
      NODE_OPTIONS: '--import /opt/sabotage/ineffective.mjs',
      SABOTAGE_KIND: 'reconfig',
      // zkops repeats a request whose effect it does not see.
      SABOTAGE_STEP: 'all',
      SABOTAGE_LOG: `${EFFECTS}/requests`,
    },
    arrange: async () => {},
  },
} satisfies Record<string, Sabotage>

export type SabotageName = keyof typeof SABOTAGES

export async function tookEffect({ host, operator }: World, id: number): Promise<boolean> {
  const search = `grep -rq ^sabotaged ${EFFECTS}`
  return (await host(id).run(search)).exitCode === 0 || (await operator.run(search)).exitCode === 0
}
