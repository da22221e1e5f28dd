/* The real docker and kubectl clients. The engine and the API server are a mock that serves only logs. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, onTestFinished, test } from 'vitest'
import { containerOf } from '../../../src/net/platform/container.ts'
import { containerSource } from '../../../src/operations/diagnose/logs/container.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { installProgram } from '../../helpers/programs/conda.ts'
import { shouldTestWith } from '../../helpers/programs/required.ts'

const DOCUMENTS = {
  api: { kind: 'APIVersions', versions: ['v1'] },
  apis: { kind: 'APIGroupList', groups: [] },
  v1: {
    kind: 'APIResourceList',
    groupVersion: 'v1',
    resources: [{ name: 'pods', namespaced: true, kind: 'Pod', verbs: ['get'] }],
  },
  zk: {
    kind: 'Pod',
    apiVersion: 'v1',
    metadata: { name: 'zk', namespace: 'default' },
    spec: { containers: [{ name: 'zk' }] },
  },
  json: { Id: 'zk', Config: { Tty: true } },
}
const line = (second, text) => `2026-01-01T00:00:0${second}.500000000Z ${text}\n`

test.runIf(shouldTestWith('micromamba')).each([
  ['docker', 'docker-cli=29.5.2', (address) => `-H tcp://${address} exec zk`],
  [
    'kubectl',
    'kubernetes-client=1.34.3',
    (address) => `--server=http://${address} --cache-dir=${scratchDirectory()} exec zk --`,
  ],
])('%s logs continue without a gap or repetition, also after a restart', async (tool, spec, exec) => {
  const logs = { current: [line(1, 'a'), line(2, 'b'), line(3, 'c')], previous: undefined }
  const server = createServer((request, response) => {
    const { pathname, searchParams: query } = new URL(request.url, 'http://mock')
    const name = pathname.split('/').at(-1)
    if (!name.startsWith('log'))
      return response.setHeader('Content-Type', 'application/json').end(JSON.stringify(DOCUMENTS[name] ?? {}))
    const sinceMs = Date.parse(query.get('sinceTime')) || 1000 * query.get('since')
    const lines = logs[query.has('previous') ? 'previous' : 'current']?.filter(
      (text) => Date.parse(text.split(' ')[0]) >= sinceMs,
    )
    response
      .writeHead(lines === undefined ? 400 : 200)
      .end(lines?.slice(-(query.get('tail') ?? query.get('tailLines'))).join(''))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const command = `${await installProgram(tool, spec)} ${exec(`127.0.0.1:${server.address().port}`)}`
  const source = containerSource(containerOf({ id: 1, host: 'zk', exec: command }), new AbortController().signal)
  const read = async (window?) => {
    let text = ''
    for await (const part of source.read(window)) text += part
    return text.replace(/^\S+ |\n/gm, '')
  }

  expect(await read({ lines: 2 })).toBe('bc')
  expect(await read()).toBe('')
  logs.current.push(line(3, 'd'), line(4, 'e'))
  if (tool === 'kubectl') logs.previous = logs.current.splice(0)
  logs.current.push(line(5, 'f'))
  expect(await read()).toBe('def')
  expect(await read({ sinceMs: Date.parse('2026-01-01T00:00:04Z') })).toBe('ef')
})
