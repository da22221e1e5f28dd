/* zkops ends only its own ssh sessions. ssh and sshd are real, and the server is a mock. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { GRACE_MS } from '../../../src/support/watchdog.ts'
import { BIN } from '../../helpers/cli/run.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { fakeMember, fakeResponses } from '../../helpers/mocks/fake-member.ts'
import { testWith } from '../../helpers/programs/required.ts'
import { startSshd } from '../../helpers/programs/sshd.ts'

/** Starts `ensemble top`, then a session of the user, and ends zkops. Returns the exit code of that session. */
async function userSession(directory: string, prefix: string, signal: NodeJS.Signals) {
  await using sshd = await startSshd(directory, process.env.PATH!)
  appendFileSync(join(directory, 'ssh_config'), `ControlMaster auto\nControlPath ${directory}/control\n`)
  const words = fakeResponses({ id: 1, mode: 'standalone', zxid: '0x5' })
  await using member = await fakeMember({ kind: 'words', words })
  const servers = [{ id: 1, host: 'localhost', ports: { client: member.port, admin: null } }]
  const inventory = join(directory, 'zkops.yaml')
  const prod = { servers, via: 'exec', exec: `${prefix}${sshd.ssh} {host}`, timeout: '60s' }
  writeFileSync(inventory, JSON.stringify({ ensembles: { prod } }))
  const top = spawn(process.execPath, [BIN, 'ensemble', 'top', '--format', 'jsonl', '--inventory', inventory])
  await once(top.stdout, 'data')

  const session = spawn('sh', ['-c', `exec ${sshd.ssh} localhost 'echo started; read line'`])
  const ended = once(session, 'exit')
  session.stdin.on('error', () => {})
  await once(session.stdout, 'data')
  top.kill(signal)
  await once(top, 'exit')
  await sleep(GRACE_MS + 2000)
  session.stdin.end('done\n')
  return (await ended)[0]
}

testWith('sshd')("the user's session on a shared connection outlives zkops", async () => {
  // Behind env, zkops does not know that the program is ssh, so that one becomes the master.
  const cases = [
    ['', 'SIGINT'],
    ['', 'SIGKILL'],
    ['env ', 'SIGINT'],
  ] as const
  const directories = cases.map(() => scratchDirectory())
  const exitCodes = await Promise.all(cases.map(([prefix, signal], i) => userSession(directories[i]!, prefix, signal)))
  expect(exitCodes).toEqual([0, 0, 0])
})
