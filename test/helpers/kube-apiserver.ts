/* A real Kubernetes API server with its own etcd, on loopback. No pods run. */
import { spawn } from 'node:child_process'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished, vi } from 'vitest'
import { type CliResult, run } from './cli.ts'
import { reservePorts } from './ports.ts'

type Kubectl = (...args: readonly string[]) => Promise<CliResult>

/** Starts both servers until the end of the current test, and returns a kubectl that can only reach them. */
export async function startApiServer(cwd: string): Promise<Kubectl> {
  const [client, peer, port] = await reservePorts(3)
  const [clientUrl, peerUrl] = [client, peer].map((one) => `http://127.0.0.1:${one}`)
  const token = randomUUID()
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  writeFileSync(join(cwd, 'accounts.key'), privateKey.export({ type: 'pkcs1', format: 'pem' }))
  writeFileSync(join(cwd, 'tokens.csv'), `${token},test,1,system:masters\n`)
  writeFileSync(join(cwd, 'kubeconfig'), '')
  let log = ''
  const start = (program: string, args: readonly string[]): void => {
    const child = spawn(program, args, { cwd, stdio: ['ignore', 'ignore', 'pipe'] })
    const closed = once(child, 'close')
    child.stderr.on('data', (chunk) => {
      log = `${log}${chunk}`.slice(-4000)
    })
    onTestFinished(async () => {
      child.kill('SIGKILL')
      await closed
    })
  }
  start('etcd', [
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=default=${peerUrl}`,
  ])
  start('kube-apiserver', [
    `--etcd-servers=${clientUrl}`,
    '--bind-address=127.0.0.1',
    '--advertise-address=127.0.0.1',
    '--endpoint-reconciler-type=none',
    `--secure-port=${port}`,
    '--cert-dir=certs',
    '--token-auth-file=tokens.csv',
    '--service-account-key-file=accounts.key',
    '--service-account-signing-key-file=accounts.key',
    '--service-account-issuer=https://127.0.0.1',
  ])
  const connection = [
    '--kubeconfig=kubeconfig',
    '--cache-dir=cache',
    `--server=https://127.0.0.1:${port}`,
    '--certificate-authority=certs/apiserver.crt',
    `--token=${token}`,
    '--namespace=default',
  ]
  const kubectl: Kubectl = (...args) => run('kubectl', [...connection, ...args], { cwd })
  await vi.waitFor(
    async () => {
      const { exitCode, stderr } = await kubectl('get', 'service', 'kubernetes')
      if (exitCode !== 0) throw new Error(`${stderr}\n${log}`)
    },
    { timeout: 180_000, interval: 2000 },
  )
  return kubectl
}
