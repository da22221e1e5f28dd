import { expect, test } from 'vitest'
import { serverContainers } from '../../../src/net/platform/server-container.ts'

const CLAIM = { volumeMounts: [{ name: 'data', mountPath: '/data' }] }
const SETTINGS = { volumeMounts: [{ name: 'settings', mountPath: '/conf' }] }
const port = (containerPort: number) => ({ ports: [{ containerPort }] })

function podWith(sidecar: object, server: object, defaultName = '') {
  const containers = [
    { name: 'sidecar', ...sidecar },
    { name: 'server', ...server },
  ]
  const annotations = { 'kubectl.kubernetes.io/default-container': defaultName }
  return { metadata: { annotations }, spec: { containers, volumes: [{ name: 'settings', configMap: {} }] } }
}

test.each([
  ['its process, although a proxy has the port', podWith({ ...port(2181), ...CLAIM }, {}, 'sidecar'), ['server']],
  ['its ports, if all see the process', podWith(CLAIM, port(2888)), ['sidecar', 'server']],
  ['its ports, if it crashes', podWith({ ...port(5556), ...CLAIM }, { ...port(3888), ...CLAIM }, 'sidecar'), []],
  ['its claim', podWith(SETTINGS, CLAIM), []],
  ['the annotation', podWith(CLAIM, CLAIM, 'server'), []],
])("the server's container is found by %s", (_, pod, showingServer) => {
  expect(serverContainers(pod, showingServer)).toEqual(['server'])
})

test('the order of the containers decides nothing', () => {
  expect(serverContainers(podWith(CLAIM, CLAIM), [])).toEqual(['sidecar', 'server'])
})
