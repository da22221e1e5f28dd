import { isFree } from '../../../src/sandbox/new-servers.ts'

// Linux assigns ports up to 60999 to outgoing connections, and sandboxes choose theirs below that range.
const FIRST_PORT = 61_000
const BLOCKS = 9
const BLOCK_SIZE = 500

const blockStart = FIRST_PORT + (Number(process.env.VITEST_POOL_ID ?? 0) % BLOCKS) * BLOCK_SIZE
// The random start separates most test runs that share a machine.
let offset = Math.floor(Math.random() * BLOCK_SIZE)

/**
 * Returns free loopback ports from a block that belongs to this worker. A port is unbound while its server starts or is
 * stopped, so probing alone would let another worker take it.
 */
export async function reservePorts(count: number): Promise<number[]> {
  const ports: number[] = []
  for (let tried = 0; ports.length < count; tried++) {
    if (tried === BLOCK_SIZE) throw new Error(`fewer than ${count} free ports in the block from ${blockStart}`)
    const port = blockStart + (offset++ % BLOCK_SIZE)
    if (await isFree(port)) ports.push(port)
  }
  return ports
}
