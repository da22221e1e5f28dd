/* One part of the full tier: it runs test files until its time is up, and stores each result as soon as the file ends. */
import { relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Reporter, TestCase, TestModule, TestSpecification, Vitest } from 'vitest/node'
import { DEFERRED, type FileResult, readResult, type TestResult, writeResult } from './results.ts'
import type { Sources } from './sources.ts'
import { duration } from './summary.ts'

const GATE = fileURLToPath(new URL('gate.ts', import.meta.url))
/** The share of a part after which running files are interrupted. The rest is for their hooks, which stop the servers. */
const WORKING_SHARE = 29 / 30
/** The share of a part that a file is expected to need if it has never run. */
const UNKNOWN_SHARE = 1 / 6

interface TestError {
  readonly message?: string
  readonly stack?: string
  readonly diff?: string
  readonly VITEST_TEST_PATH?: string
}

const textOf = (error: TestError): string => [error.stack ?? error.message, error.diff].filter(Boolean).join('\n')

function testResult(test: TestCase): TestResult {
  const { state, errors = [] } = test.result()
  return {
    fullName: test.fullName,
    status: state === 'pending' ? 'failed' : state,
    duration: test.diagnostic()?.duration ?? 0,
    failureMessages: errors.map(textOf),
  }
}

export class Part implements Reporter {
  readonly #start = Date.now()
  readonly #limit: number
  readonly #sources: Sources
  /** The start times of the files that have no result yet. */
  readonly #running = new Map<string, number>()
  readonly #reported = new Set<TestError>()
  #errors: () => TestError[] = () => []
  #interrupted = false
  #fresh = true
  /** True after an error that belongs to no file. */
  broken = false

  constructor(limit: number, sources: Sources) {
    this.#limit = limit
    this.#sources = sources
  }

  /** Runs the groups in order, and the projects of a group one at a time. */
  async run(vitest: Vitest, groups: readonly (readonly TestSpecification[])[]): Promise<void> {
    this.#errors = () => vitest.state.getUnhandledErrors() as TestError[]
    const cancelAfter = (milliseconds: number): NodeJS.Timeout =>
      setTimeout(
        () => {
          this.#interrupted = true
          void vitest.cancelCurrentRun('keyboard-input')
        },
        this.#start + milliseconds - Date.now(),
      )
    // The second cancellation kills the workers.
    const timers = [cancelAfter(this.#limit * WORKING_SHARE), cancelAfter(this.#limit)]
    for (const project of vitest.projects) project.config.setupFiles.unshift(GATE)
    for (const group of groups) {
      for (const project of vitest.projects) {
        const files = group.filter((file) => file.project === project)
        await this.#runBatch(vitest, files)
      }
    }
    for (const timer of timers) clearTimeout(timer)
  }

  async #runBatch(vitest: Vitest, files: readonly TestSpecification[]): Promise<void> {
    const latestStarts = new Map(files.map(({ moduleId }) => [moduleId, this.#latestStart(moduleId)]))
    const fitting = files.filter(({ moduleId }) => Date.now() <= (latestStarts.get(moduleId) ?? 0))
    if (this.#interrupted || fitting.length === 0) return
    this.#fresh = false
    vitest.provide('latestStarts', Object.fromEntries(latestStarts))
    await vitest.runTestSpecifications(fitting)
    for (const file of this.#running.keys()) this.#record(file, [], ['The worker exited before the file ended.'])
    for (const error of this.#errors().filter((error) => !this.#reported.has(error))) this.#recordLateError(error)
  }

  #latestStart(file: string): number {
    const end = this.#start + this.#limit * WORKING_SHARE
    const last = readResult(file)
    if (last === undefined) return end - this.#limit * UNKNOWN_SHARE
    const expected = (last.endTime - last.startTime) * (last.status === 'interrupted' ? 2 : 1.25)
    // Every file may start early in a part, or the longest would never run.
    const early = (this.#fresh ? Date.now() : this.#start) + this.#limit * UNKNOWN_SHARE
    return Math.max(end - expected, early)
  }

  onTestModuleQueued(module: TestModule): void {
    if (!this.#interrupted) this.#running.set(module.moduleId, Date.now())
  }

  onTestModuleEnd(module: TestModule): void {
    const file = module.moduleId
    if (module.errors().some(({ message }) => message === DEFERRED)) this.#running.delete(file)
    if (!this.#running.has(file)) return
    const unhandled = this.#errors().filter((error) => error.VITEST_TEST_PATH === file)
    for (const error of unhandled) this.#reported.add(error)
    const errors = [module, ...module.children.allSuites()].flatMap((suite): TestError[] => suite.errors())
    this.#record(file, [...module.children.allTests()].map(testResult), [...errors, ...unhandled].map(textOf))
  }

  #record(name: string, tests: readonly TestResult[], errors: readonly string[]): void {
    const startTime = this.#running.get(name) ?? Date.now()
    this.#running.delete(name)
    const last = readResult(name)
    const [sources, inputs] = [this.#sources.name, this.#sources.inputsOf(name)]
    const failedBefore = last?.inputs === inputs && (last.status === 'failed' || last.failedBefore)
    const common = { name, startTime, endTime: Date.now(), sources, inputs, part: this.#start, failedBefore }
    if (!this.#interrupted) {
      const failed = errors.length > 0 || tests.some(({ status }) => status === 'failed')
      save({ ...common, status: failed ? 'failed' : 'passed', message: errors.join('\n'), assertionResults: tests })
    } else if (startTime - this.#start < this.#limit * UNKNOWN_SHARE) {
      const message = `The file does not end within a part of ${duration(this.#limit)}. Split it, or pass a higher --minutes.`
      save({ ...common, status: 'failed', message, assertionResults: [] })
    } else {
      save({ ...common, status: 'interrupted', message: '', assertionResults: [] })
    }
  }

  /** Records an unhandled error that arrived after the end of its file, or that names no file. */
  #recordLateError(error: TestError): void {
    this.#reported.add(error)
    if (this.#interrupted) return
    const result = error.VITEST_TEST_PATH === undefined ? undefined : readResult(error.VITEST_TEST_PATH)
    if (result?.part === this.#start) {
      save({ ...result, status: 'failed', message: `${result.message}\n${textOf(error)}`.trim() })
    } else {
      console.error(textOf(error))
      this.broken = true
    }
  }
}

function save(result: FileResult): void {
  writeResult(result)
  console.log(`${result.status} ${relative('.', result.name)} (${duration(result.endTime - result.startTime)})`)
  if (result.message !== '') console.log(result.message)
  for (const { fullName, status, failureMessages } of result.assertionResults)
    if (status === 'failed') console.log(`  ${fullName}\n${failureMessages.join('\n')}`)
}
