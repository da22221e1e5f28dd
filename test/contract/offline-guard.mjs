// Loaded before zkops (node --import): whatever an offline command must never do ends the process with exit 99.
import childProcess from 'node:child_process'
import module, { syncBuiltinESMExports } from 'node:module'
import net from 'node:net'

const fail = (what) => {
  process.stderr.write(`offline guard: ${what}\n`)
  process.exit(99)
}
for (const name of ['spawn', 'exec', 'execSync', 'execFile', 'execFileSync', 'fork']) {
  childProcess[name] = () => fail(`child_process.${name}`)
}
// The only exceptions are the scripts that list this host's installations and mounts, because only systemctl can describe a unit.
const { spawnSync } = childProcess
childProcess.spawnSync = (program, args, options) =>
  program === '/bin/sh' && /(list_servers|unmounted_above)\(\) [{(]/.test(args[1])
    ? spawnSync(program, args, options)
    : fail('child_process.spawnSync')
net.Socket.prototype.connect = () => fail('socket')
net.Server.prototype.listen = () => fail('listener')
syncBuiltinESMExports()
const load = module._load
// An ES import of the CommonJS package arrives here with its resolved path.
const NATIVE = /^zookeeper$|\/node_modules\/zookeeper\//
module._load = (request, ...rest) => (NATIVE.test(request) ? fail('native client') : load(request, ...rest))
