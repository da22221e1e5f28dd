/*
 * An `exec` with a bad route: node faulty-exec.mjs STREAM FAULT OFFSET COMMAND. It runs the command in a local shell, and
 * after OFFSET bytes of STREAM (stdin, stdout or stderr):
 *
 *   exit0, exit1   exits with that status, as kubectl does when the kubelet restarts
 *   close          ends that stream, and goes on with the others
 *   stall          forwards nothing more on that stream
 *   freeze         forwards nothing more on any stream
 *   pause:MS       holds that stream for so many milliseconds
 */
import { spawn } from 'node:child_process'
import { closeSync, createWriteStream } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

const [faulty, fault, offset, command] = process.argv.slice(2)
const child = spawn('sh', ['-c', command])
const [stdout, stderr] = [1, 2].map((fd) => createWriteStream('', { fd, autoClose: false }))
const forever = () => sleep(600_000)
let isFrozen = false

async function forward(name, source, target) {
  const write = (bytes) => new Promise((resolve) => target.write(bytes, resolve))
  const close = () => (name === 'stdin' ? target.end() : closeSync(target.fd))
  let left = name === faulty ? Number(offset) : Number.POSITIVE_INFINITY
  target.on('error', () => {})
  for await (const bytes of source.iterator({ destroyOnReturn: false })) {
    if (isFrozen) await forever()
    if (bytes.length <= left) {
      left -= bytes.length
      await write(bytes)
      continue
    }
    await write(bytes.subarray(0, left))
    if (fault.startsWith('exit')) process.exit(Number(fault.slice(4)))
    if (fault === 'close') {
      source.resume()
      break
    }
    isFrozen = fault === 'freeze'
    await (fault.startsWith('pause:') ? sleep(Number(fault.slice(6))) : forever())
    await write(bytes.subarray(left))
    left = Number.POSITIVE_INFINITY
  }
  if (isFrozen) await forever()
  close()
}

const exited = new Promise((resolve) => child.once('exit', resolve))
forward('stdin', process.stdin, child.stdin).catch(() => child.stdin.end())
await Promise.all([forward('stdout', child.stdout, stdout), forward('stderr', child.stderr, stderr)])
process.exit((await exited) ?? 1)
