/*
 * The bystander under kubectl: a second context, whose API server is a STAND-IN that only records requests. A command
 * cannot reach a pod there without one, so any request is a disturbance.
 */
import type { Bystander } from '../bystander.ts'
import type { Cluster } from './cluster.ts'

export interface OtherContext extends Pick<Bystander, 'disturbances'> {
  /** Runs a command while the other context is the current one. */
  during<T>(command: () => Promise<T>): Promise<T>
}

const NAME = 'bystander'

const RECORDER = `require('node:http')
  .createServer(({ method, url }, response) => (console.log('+', method, url), response.writeHead(404).end()))
  .listen(8001, '127.0.0.1', () => console.log('ready'))`

/** It ends with the cluster. */
export async function addOtherContext({ operator, kubectl }: Cluster): Promise<OtherContext> {
  const server = operator.spawn('exec node -e "$RECORDER"', { env: { RECORDER } })
  await server.printed(/ready/)
  await kubectl(`config set-cluster ${NAME} --server=http://127.0.0.1:8001`)
  await kubectl(`config set-context ${NAME} --cluster=${NAME}`)
  let reported = 0
  return {
    async disturbances() {
      const requests = server.output().match(/^\+ .*/gm) ?? []
      const fresh = requests.slice(reported).map((request) => `${request} under the context ${NAME}`)
      reported = requests.length
      return [...new Set(fresh)]
    },
    async during(command) {
      await kubectl(`config use-context ${NAME}`)
      return command().finally(() => kubectl('config use-context test'))
    },
  }
}
