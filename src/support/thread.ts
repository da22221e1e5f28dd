/* A worker thread that runs one function. It loads no module, so it starts quickly and needs little memory. */
import type { Worker } from 'node:worker_threads'
import { isAddressSpaceLimited } from './address-space.ts'

/**
 * Returns the function that handles each job. It is sent to the thread as source text, so it may refer only to its
 * parameter and to globals. Typed arrays in the fields of jobs and results are moved between the threads, not copied.
 */
export type ThreadSetup<Data, Job, Result> = (data: Data) => (job: Job) => Result

/** Returns the buffers to transfer for a typed array or an object with typed array fields. Also runs in the worker. */
function buffersOf(message: object): ArrayBuffer[] {
  const views = (ArrayBuffer.isView(message) ? [message] : Object.values(message)).filter(ArrayBuffer.isView)
  return [...new Set(views.map(({ buffer }) => buffer as ArrayBuffer))]
}

/** Returns 1 under a limit on address space, where a worker that cannot reserve its heap aborts the process. */
export function coreCount(): number {
  return isAddressSpaceLimited() ? 1 : process.getBuiltinModule('node:os').availableParallelism()
}

export class Thread<Job extends object, Result extends object> {
  /** Resolves to false if the system cannot create another thread. */
  readonly started: Promise<boolean>
  readonly #pendingJobs: { resolve(result: Result): void; reject(error: unknown): void }[] = []
  #worker: Worker | undefined
  #isReady = false

  static start<Data, Job extends object, Result extends object>(
    setup: ThreadSetup<Data, Job, Result>,
    data: Data,
  ): Thread<Job, Result> {
    const source = `
      const { parentPort, workerData } = process.getBuiltinModule('node:worker_threads')
      const handle = (${setup})(workerData)
      const buffersOf = ${buffersOf}
      parentPort.on('message', (job) => {
        const result = handle(job)
        parentPort.postMessage(result, buffersOf(result))
      })
      parentPort.postMessage(null)`
    return new Thread(source, data)
  }

  private constructor(source: string, workerData: unknown) {
    // `new Worker` can throw. Inside the promise, that becomes a rejection, and then false.
    this.started = new Promise<boolean>((resolve) => {
      const { Worker } = process.getBuiltinModule('node:worker_threads')
      const resourceLimits = { maxYoungGenerationSizeMb: 2 }
      // Without its own stdout and stderr, a worker would switch those of the process to non-blocking mode.
      const options = { eval: true, workerData, execArgv: [], env: {}, stdout: true, stderr: true, resourceLimits }
      const worker = new Worker(source, options)
      this.#worker = worker
      const fail = (error: unknown): void => {
        this.#isReady = false
        for (const { reject } of this.#pendingJobs.splice(0)) reject(error)
        resolve(false)
      }
      worker.on('error', fail).on('exit', () => fail(new Error('a worker thread has stopped')))
      worker.on('message', (result: Result | null) => {
        if (result === null) {
          // The thread posts null once it has started. It may have been closed in the meantime.
          this.#isReady = this.#worker !== undefined
          resolve(this.#isReady)
        } else {
          this.#pendingJobs.shift()?.resolve(result)
        }
        // An idle thread must not keep the process alive.
        if (this.#pendingJobs.length === 0) this.#worker?.unref()
      })
    }).catch(() => false)
  }

  /** The number of unfinished jobs. It is infinite unless the thread is running, so that the caller does the work. */
  get load(): number {
    return this.#isReady ? this.#pendingJobs.length : Number.POSITIVE_INFINITY
  }

  /** Fails unless the thread is running. Jobs finish in the order in which they are passed. */
  run(job: Job): Promise<Result> {
    return new Promise((resolve, reject) => {
      if (!this.#isReady) throw new Error('the worker thread is not running')
      this.#worker!.postMessage(job, buffersOf(job))
      this.#worker!.ref()
      this.#pendingJobs.push({ resolve, reject })
    })
  }

  /** Rejects the unfinished jobs. */
  async close(): Promise<void> {
    const worker = this.#worker
    this.#worker = undefined
    this.#isReady = false
    await worker?.terminate()
  }
}
