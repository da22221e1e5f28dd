import { expect, test } from 'vitest'
import { inventoryEnsemble } from '../../../src/config/inventory/inventory.ts'
import { inspectContainer, objectIn, type Run } from '../../../src/net/platform/ask.ts'
import { containerOf } from '../../../src/net/platform/container.ts'

const parsed = (text: string): object | undefined => objectIn({ text, problem: undefined })

test('finds the object between the lines of a wrapper', () => {
  expect(parsed('Warning: {x}\r\n[\r\n {"a": 1}\r\n]\r\nConnection closed.\r\n')).toEqual({ a: 1 })
})

test('gives up on megabytes of objects that never end', () => {
  expect(parsed('{\n'.repeat(2 ** 21))).toBeUndefined()
})

test.each(['podman-compose', 'podman compose'])('finds the container of a service with a mock of %s', async (tool) => {
  const [own, other] = ['a'.repeat(12), 'b'.repeat(12)]
  const replies: Record<string, string> = {
    [`${tool} ps -q`]: `${other}\n${own}\n`,
    [`podman ps -a -q --filter=label=com.docker.compose.service=zk1 --filter=id=${other} --filter=id=${own}`]: own,
    [`podman container inspect ${own}`]: '[{"RestartCount": 2}]',
  }
  const run: Run = async ({ text }) => ({ text: replies[text] ?? '', problem: text in replies ? undefined : 'usage' })
  const { servers } = inventoryEnsemble('zk', { servers: [{ id: 1, host: 'zk1' }], exec: `${tool} exec zk1 sh -c` })
  expect(await inspectContainer(containerOf(servers[0]!)!, run)).toEqual({ RestartCount: 2 })
})
