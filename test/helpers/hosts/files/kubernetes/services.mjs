/* A STAND-IN for kube-proxy, which needs forwarding. It relays port 2181 of each cluster address to a ready endpoint. */
import { execFileSync } from 'node:child_process'
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'

const QUERY = ['--kubeconfig', 'config', 'get', 'services,endpointslices', '--all-namespaces', '-o', 'json']

function readyAddresses(clusterIP) {
  const { items } = JSON.parse(execFileSync('kubectl', QUERY, { encoding: 'utf8' }))
  const service = items.find(({ spec }) => spec?.clusterIP === clusterIP)
  return items
    .filter(({ metadata }) => service !== undefined && metadata.ownerReferences?.[0].uid === service.metadata.uid)
    .flatMap(({ endpoints }) => endpoints ?? [])
    .flatMap(({ conditions, addresses }) => (conditions.ready ? addresses : []))
}

createServer({ allowHalfOpen: true }, (client) => {
  const addresses = readyAddresses(client.localAddress)
  if (addresses.length === 0) return client.resetAndDestroy()
  const host = addresses[Math.floor(Math.random() * addresses.length)]
  pipeline(client, connect({ host, port: 2181, allowHalfOpen: true }), client, () => {})
}).listen(2181, '0.0.0.0')
