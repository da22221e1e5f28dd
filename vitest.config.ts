import { createHash } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { LONG_SCENARIOS } from './test/helpers/runner/long-scenarios.ts'
import { type UnitFile, unitFiles } from './test/helpers/runner/tiers.ts'

const SANDBOX_PORTS = fileURLToPath(new URL('test/helpers/runner/sandbox-ports.cjs', import.meta.url))

/** Each worker needs its own share of the ports, and sandbox-ports.cjs has this many. */
const MAX_WORKERS = 8
const workers = (perCore: number): number => Math.min(Math.ceil(perCore * availableParallelism()), MAX_WORKERS)

/** Vitest starts with the largest files. These are small but run for long, and would otherwise end their tier alone. */
const LONG_NAMES = [
  ...['smoke', 'hidden-evidence'],
  ...['examples', 'model', 'histories', 'recorded', 'data-input'],
  ...['sandbox-examples', 'documents', 'install', 'release', 'roll-live', 'add-a-member', 'secured', 'deployments'],
  ...['faults', 'repair-faults', 'salvage-faults', 'doctor-catalogue', 'remedies', 'campaign'],
]

/**
 * Tests that read logs and snapshots cause most of the full garbage collections. These take less time while a shared
 * worker has loaded few modules.
 */
const READS_DATA_FILES = /\/test\/((formats|datadir|tree)|(operations|e2e)\/(log|snapshot|data|backup|recover))\//

function rank({ moduleId, project }: TestSpecification): number {
  if (LONG_NAMES.includes(basename(moduleId).split('.')[0]!)) return 0
  const sharesWorker = !project.config.isolate
  return sharesWorker && READS_DATA_FILES.test(moduleId) ? 1 : 2
}

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b))
  }
}

/** Vitest's own shuffle mixes the projects, which ends a shared worker at every isolated file and hides leaked state. */
class Shuffled extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const seed = this.ctx.config.sequence.seed ?? Date.now()
    this.ctx.logger.log(`To repeat this order of files, pass --sequence.seed=${seed}`)
    const key = ({ project, moduleId }: TestSpecification): string =>
      `${project.name} ${createHash('sha1').update(`${seed} ${moduleId}`).digest('hex')}`
    return [...files].sort((a, b) => key(a).localeCompare(key(b)))
  }
}

/** Vitest ignores --sequence.shuffle.files if a sequencer is configured. */
const isShuffled = process.argv.some((word) => word.startsWith('--sequence.shuffle'))

const isFull = process.env.ZKOPS_TEST_FULL === '1'
const LEFT_TO_FULL = isFull ? [] : LONG_SCENARIOS.map((path) => `!${path}`)

const common = {
  // The mode is part of the key of the module cache, which all tiers share.
  mode: 'test',
  setupFiles: ['test/helpers/runner/setup.ts'],
  server: { deps: { external: [/\/dist\//] } },
  tags: [{ name: 'slow', description: 'Needs more than a quarter of a second, so `npm test` leaves it out.' }],
  // Every new or growing WebAssembly memory starts a full garbage collection. These flags make them rarer and cheaper.
  execArgv: ['--single-threaded-gc', '--no-incremental-marking', '--max-semi-space-size=64'],
  // The full tier runs many more cases in the same tests.
  testTimeout: isFull ? 240_000 : 60_000,
  hookTimeout: 300_000,
  env: {
    NO_COLOR: '1',
    OCLIF_COLUMNS: '80',
    TZ: 'UTC',
    SUDO_UID: '0',
    // A command without a target must reach neither the servers of other tests nor those of the developer.
    ZKOPS_NO_LOCAL: '1',
    ZKOPS_CONNECT: '',
    // The contexts of the developer must be neither used nor shown.
    KUBECONFIG: '/dev/null',
    DOCKER_CONTEXT: 'none-in-tests',
    MAVEN_OPTS: `${process.env.MAVEN_OPTS ?? ''} -XX:TieredStopAtLevel=1`,
  },
}

const unit = {
  ...common,
  // Many tests wait for a child process or a timer, so the cores need more than one worker each.
  maxWorkers: workers(1.5),
  // These tests download nothing through Node, which would parse the extra certificates at every start.
  env: { ...common.env, NODE_EXTRA_CA_CERTS: '' },
}

/** Returns a project that runs the tests of `files` whose tags match the filter. */
function filteredProject(name: string, files: readonly UnitFile[], tagFilter: string) {
  return { ...unit, name, include: files.map(({ path }) => path), tagsFilter: [tagFilter] }
}

/** Importing the sources takes as long as the quick tests, so a worker keeps its modules for the next file if it can. */
function quickTier(): TestProjectInlineConfiguration[] {
  const files = unitFiles()
  const shared = files.filter(({ needsIsolation }) => !needsIsolation)
  const isolated = files.filter(({ needsIsolation }) => needsIsolation)
  return [
    { test: { ...filteredProject('unit', shared, '!slow'), isolate: false } },
    // A worker is kept only while the next file is of its project, so these files come last.
    { test: { ...filteredProject('isolated', isolated, '!slow'), sequence: { groupOrder: 1 } } },
  ]
}

function slowTier(): TestProjectInlineConfiguration[] {
  const tagged = unitFiles().filter(({ hasTags }) => hasTags)
  return [
    { test: { ...unit, name: 'slow', include: ['test/**/*.slow.test.ts'] } },
    { test: filteredProject('tagged', tagged, 'slow') },
  ]
}

const allTiers = (): TestProjectInlineConfiguration[] => [
  // Vitest ignores --exclude for a project that has its own exclude list.
  { test: { ...unit, name: 'unit', include: ['test/**/!(*.server|*.hosts).test.ts'] } },
  {
    test: {
      ...common,
      name: 'servers',
      include: ['test/**/*.server.test.ts', ...LEFT_TO_FULL],
      // Each worker may run a whole ensemble, but often waits for an election or a timeout.
      maxWorkers: workers(1.5),
      sequence: { groupOrder: 1 },
      // A test can take several times as long while other workers start ensembles.
      testTimeout: 240_000,
      env: { ...common.env, NODE_OPTIONS: `--require "${SANDBOX_PORTS}"` },
      execArgv: [...common.execArgv, '--require', SANDBOX_PORTS],
    },
  },
  {
    test: {
      ...common,
      name: 'hosts',
      include: ['test/**/*.hosts.test.ts', ...LEFT_TO_FULL],
      maxWorkers: workers(1),
      sequence: { groupOrder: 2 },
      testTimeout: 600_000,
    },
  },
]

// `--mode quick` and `--mode slow` select those tiers. Without a mode, a file runs all its tests in a process of its own.
export default defineConfig(({ mode }) => ({
  test: {
    globalSetup: ['test/helpers/runner/global-setup.ts'],
    // oclif and the output sink write past the console, so Vitest must not intercept it.
    disableConsoleIntercept: true,
    sequence: { sequencer: isShuffled ? Shuffled : LongestFirst },
    fsModuleCache: true,
    coverage: { provider: 'v8', include: ['src/**'] },
    projects: mode === 'quick' ? quickTier() : mode === 'slow' ? slowTier() : allTiers(),
  },
}))
