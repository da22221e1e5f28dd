/*
 * Gives each test worker its own share of the ports from which sandboxes choose, by making the others appear to be in
 * use. Sandboxes avoid each other only within one state directory, and several tests need a private one. The workers
 * load this file through NODE_OPTIONS, so it also applies to the zkops processes that they start.
 */
const { Server } = require('node:net')

const SHARES = 8
const [LOWEST, HIGHEST] = [10_000, 32_767]

const { listen } = Server.prototype
Server.prototype.listen = function (port, ...rest) {
  const worker = Number(process.env.VITEST_POOL_ID ?? 0)
  const isForeign = typeof port === 'number' && port >= LOWEST && port <= HIGHEST && port % SHARES !== worker % SHARES
  if (!isForeign) return listen.call(this, port, ...rest)
  const error = Object.assign(new Error(`port ${port} belongs to another test worker`), { code: 'EADDRINUSE' })
  process.nextTick(() => this.emit('error', error))
  return this
}
