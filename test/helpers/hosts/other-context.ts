/*
 * The bystander under kubectl: a second context, whose API server is a STAND-IN that only records requests. A command
 * cannot reach a pod there without one, so any request is a disturbance.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { onTestFinished } from 'vitest'
import type { ApiServer } from '../programs/kube-apiserver.ts'
import type { Bystander } from './bystander.ts'

export interface OtherContext extends Pick<Bystander, 'disturbances'> {
  /** Runs a command while the other context is the current one. */
  during<T>(command: () => Promise<T>): Promise<T>
}

const NAME = 'bystander'

/** It ends with the current test. */
export async function addOtherContext(api: ApiServer): Promise<OtherContext> {
  const requests: string[] = []
  const server = createServer(({ method, url }, response) => {
    requests.push(`+ ${method} ${url} under the context ${NAME}`)
    response.writeHead(404).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const config = async (...args: readonly string[]): Promise<string> => {
    const { exitCode, stdout, stderr } = await api.kubectl('config', ...args)
    if (exitCode !== 0) throw new Error(`kubectl config ${args.join(' ')} failed: ${stderr}`)
    return stdout.trim()
  }
  const own = await config('current-context')
  await config('set-cluster', NAME, `--server=http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  await config('set-context', NAME, `--cluster=${NAME}`)
  return {
    disturbances: async () => [...new Set(requests.splice(0))],
    async during(command) {
      await config('use-context', NAME)
      return command().finally(() => config('use-context', own))
    },
  }
}
