/* Three pods of the Bitnami layout behind a real API server and StatefulSet controller, with an operator's shell. */
import { appendFileSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { type CliResult, run } from '../cli/run.ts'
import { scratchDirectory } from '../fixtures/volumes.ts'
import { cachedProgram } from '../programs/conda.ts'
import { startApiServer } from '../programs/kube-apiserver.ts'
import { BITNAMI_STATEFULSET, bitnamiImage } from './bitnami.ts'
import { startKubelet } from './kubelet.ts'
import { type Network, PACKAGE } from './network.ts'
import type { Image } from './pods.ts'
import { serving } from './server.ts'
import { until } from './until.ts'

export const CLAIM = '/bitnami/zookeeper'
/** Under OrderedReady, a new ensemble could never pass this probe, so it begins once a file exists. */
const QUORUM_PROBE = `[ -e ${CLAIM}/formed ] || exit 0; exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; grep Mode <&3`
const BACK_OFF_MS = 8000

/** Kills the process in VICTIM after a change whose arguments match KILL_AFTER. */
const KILLING_KUBECTL = `#!/bin/sh
real=${cachedProgram('kubectl')}
case " $* " in *" exec -i "* | *" --dry-run=server "*) exec "$real" "$@" ;; esac
"$real" "$@" || exit
if printf %s "$*" | grep -Eq -- "$KILL_AFTER"; then kill -9 "$VICTIM"; fi
`

/** The claim is a file system of its own, so that it can fill up. */
function withClaim(image: Image): Image {
  return {
    ...image,
    async boot(...args) {
      const host = await image.boot(...args)
      await host.must(`cp -a ${CLAIM} /tmp/claim && mount -t tmpfs claim ${CLAIM} && cp -a /tmp/claim/. ${CLAIM}`)
      return host
    },
  }
}

export async function startPodCluster(network: Network, podManagementPolicy: string) {
  const cwd = scratchDirectory()
  const api = await startApiServer(cwd)
  await api.startControllers()
  const image = withClaim(bitnamiImage({ snapCount: 1000, preAllocSize: 256 }))
  const kubelet = await startKubelet(api, network, cwd, image, BACK_OFF_MS)
  for (const directory of ['bin', 'killing']) mkdirSync(join(cwd, directory))
  symlinkSync(join(PACKAGE, 'bin/run.js'), join(cwd, 'bin/zkops'))
  writeFileSync(join(cwd, 'killing/kubectl'), KILLING_KUBECTL, { mode: 0o755 })
  const env = { ...api.env, PATH: `${cwd}/bin:${api.env.PATH}`, XDG_CONFIG_HOME: cwd, XDG_STATE_HOME: `${cwd}/state` }

  async function shell(script: string, more: object = {}): Promise<CliResult> {
    const result = await run('sh', ['-c', script], { cwd, env: { ...env, ...more } })
    const { ZKOPS_TEST_TRANSCRIPT: transcript } = process.env
    if (transcript) appendFileSync(transcript, `$ ${script}\n${result.stdout}${result.stderr}[${result.exitCode}]\n`)
    return result
  }
  async function exits(code: number, script: string): Promise<string> {
    const { exitCode, stdout, stderr } = await shell(script)
    expect(exitCode, `${script}\n${stdout}${stderr}`).toBe(code)
    return stdout
  }
  const readyPods = (count: number): Promise<boolean> =>
    until(`${count} pods are ready`, async () => {
      const pods = JSON.stringify(await api.call('GET', 'namespaces/default/pods'))
      return pods.split('"ready":true').length - 1 === count
    })

  const set = structuredClone(BITNAMI_STATEFULSET)
  set.spec.podManagementPolicy = podManagementPolicy
  const container = set.spec.template.spec.containers[0]!
  // Like Pravega's, this entry point writes to the claim, so it fails if that is full.
  container.command = ['sh', '-ec', `date >"$(mktemp ${CLAIM}/data/start.XXXXXX)"; exec "$0"`, ...container.command]
  container.readinessProbe = { exec: { command: ['bash', '-ec', QUORUM_PROBE] } }
  writeFileSync(join(cwd, 'statefulset.json'), JSON.stringify(set))
  await exits(0, 'kubectl apply --server-side --field-manager=helm -f statefulset.json')
  await readyPods(3)
  const hosts = [0, 1, 2].map(kubelet.hostOf)
  await serving(hosts)
  for (const host of hosts) await host.must(`touch ${CLAIM}/formed`)
  await exits(0, 'zkops config inventory init --connect kubectl://zk-0 --ensemble prod --execute')
  return {
    ...kubelet,
    exits,
    readyPods,
    specification: () => exits(0, "kubectl get sts/zk -o 'jsonpath={.metadata.annotations} {.spec}'"),
    crashLoop: (ordinal: number): Promise<boolean> =>
      until(`zk-${ordinal} crashes`, async () =>
        JSON.stringify(await api.call('GET', `namespaces/default/pods/zk-${ordinal}`)).includes('CrashLoopBackOff'),
      ),
    /** The next command has no journal, as on another machine. */
    forgetJournals: (): void => rmSync(env.XDG_STATE_HOME, { recursive: true, force: true }),
    async killAfter(pattern: string, command: string): Promise<void> {
      const more = { KILL_AFTER: pattern, PATH: `${cwd}/killing:${env.PATH}` }
      const { stdout, stderr } = await shell(`sh -c 'export VICTIM=$$; exec ${command}'; echo "exit $?"`, more)
      expect(stdout, `${pattern}\n${stderr}`).toMatch(/exit 137\n$/)
    },
  }
}
