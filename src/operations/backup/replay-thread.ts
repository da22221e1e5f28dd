/* Runs a replay in a worker thread. This module is also the worker's entry point. */
import { once } from 'node:events'
import { parentPort, Worker, workerData } from 'node:worker_threads'
import { ZkopsError } from '../../support/errors.ts'
import { noProgress } from '../../support/progress.ts'
import { type EarlyReplay, startEarlyReplay } from './early-replay.ts'
import { type ReplayDirectories, type ReplayRequest, type ReplayResult, replay } from './replay.ts'

/** Without its own stdout and stderr, a worker would switch the process's streams to non-blocking mode. */
const startWorker = (workerData: object): Worker =>
  new Worker(new URL(import.meta.url), { workerData, stdout: true, stderr: true })

/** Throws if the system cannot create another thread. */
export function startReplayThread(directories: ReplayDirectories): EarlyReplay {
  const worker = startWorker({ replay: directories })
  const result = new Promise<ReplayResult | undefined>((resolve) => {
    worker.on('message', resolve)
    for (const event of ['error', 'exit']) worker.on(event, () => resolve(undefined))
  })
  return { setLimit: (limit) => worker.postMessage(limit), result, stop: async () => void (await worker.terminate()) }
}

/** Throws `input.unreadable` if the replay ends without a result. */
export async function replayInThread({ signal, progress: _, ...request }: ReplayRequest): Promise<ReplayResult> {
  const worker = startWorker({ request })
  try {
    return (await once(worker, 'message', { signal }))[0]
  } catch (error) {
    throw new ZkopsError('input.unreadable', `cannot replay the member's files: ${(error as Error).message}`)
  } finally {
    await worker.terminate()
  }
}

if (workerData?.request) {
  const context = { signal: new AbortController().signal, progress: noProgress }
  void replay({ ...workerData.request, ...context }).then((replayed) => parentPort!.postMessage(replayed))
}

if (workerData?.replay) {
  const { setLimit, result } = startEarlyReplay(workerData.replay)
  parentPort!.on('message', setLimit)
  void result.then((replayed) => parentPort!.postMessage(replayed))
}
