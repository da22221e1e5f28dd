/* A real Kubernetes API server with its own etcd, on loopback. No pods run. */
import { spawn } from 'node:child_process'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { dirname, join } from 'node:path'
import { json } from 'node:stream/consumers'
import { onTestFinished, vi } from 'vitest'
import { type CliResult, run } from '../cli/run.ts'
import { reservePorts } from '../servers/ports.ts'
import { kubernetesProgram } from './kubernetes.ts'

export interface ApiServer {
  /** With these variables, the kubectl in PATH can only reach this server. */
  readonly env: Readonly<Record<string, string>>
  kubectl(...args: readonly string[]): Promise<CliResult>
  /** Calls the REST API below /api/v1, and returns the parsed response whatever its status. */
  call(method: string, path: string, body?: object): Promise<unknown>
}

/** Starts the servers until the end of the current test. */
export async function startApiServer(cwd: string): Promise<ApiServer> {
  const etcd = await kubernetesProgram('etcd')
  const apiServer = await kubernetesProgram('kube-apiserver')
  const kubectl = await kubernetesProgram('kubectl')
  const [client, peer, port] = await reservePorts(3)
  const [clientUrl, peerUrl] = [client, peer].map((one) => `http://127.0.0.1:${one}`)
  const [server, token] = [`https://127.0.0.1:${port}`, randomUUID()]
  const [kubeconfig, certificate] = [join(cwd, 'kubeconfig'), join(cwd, 'certs/apiserver.crt')]
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  writeFileSync(join(cwd, 'accounts.key'), privateKey.export({ type: 'pkcs1', format: 'pem' }))
  writeFileSync(join(cwd, 'tokens.csv'), `${token},test,1,system:masters\n`)
  writeFileSync(
    kubeconfig,
    JSON.stringify({
      clusters: [{ name: 'test', cluster: { server, 'certificate-authority': certificate } }],
      users: [{ name: 'test', user: { token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      'current-context': 'test',
    }),
  )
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
  start(etcd, [
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=default=${peerUrl}`,
  ])
  start(apiServer, [
    `--etcd-servers=${clientUrl}`,
    '--bind-address=127.0.0.1',
    '--advertise-address=127.0.0.1',
    '--endpoint-reconciler-type=none',
    `--secure-port=${port}`,
    '--cert-dir=certs',
    '--token-auth-file=tokens.csv',
    '--authorization-mode=RBAC',
    '--service-account-key-file=accounts.key',
    '--service-account-signing-key-file=accounts.key',
    '--service-account-issuer=https://127.0.0.1',
    '--disable-admission-plugins=ServiceAccount',
  ])
  const env = {
    KUBECONFIG: kubeconfig,
    KUBECACHEDIR: join(cwd, 'cache'),
    PATH: `${dirname(kubectl)}:${process.env.PATH}`,
  }
  const api: ApiServer = {
    env,
    kubectl: (...args) => run(kubectl, args, { cwd, env }),
    async call(method, path, body) {
      const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
      const headers = { Authorization: `Bearer ${token}`, 'Content-Type': type }
      const sent = request(`${server}/api/v1/${path}`, { method, headers, ca: readFileSync(certificate) })
      const [response] = await once(sent.end(body && JSON.stringify(body)), 'response')
      return json(response)
    },
  }
  await vi.waitFor(
    async () => {
      const { exitCode, stderr } = await api.kubectl('get', 'service', 'kubernetes')
      if (exitCode !== 0) throw new Error(`${stderr}\n${log}`)
    },
    { timeout: 180_000, interval: 2000 },
  )
  return api
}
