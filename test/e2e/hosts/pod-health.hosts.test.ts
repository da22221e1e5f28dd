/* What health, doctor and the preflight say about pods under real kubelets. The chart is a MOCK of Bitnami's. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { HealthResult } from '../../../src/operations/health/check.ts'
import { CLAIM, installChart } from '../../helpers/hosts/kubernetes/chart.ts'
import { type Cluster, startCluster } from '../../helpers/hosts/kubernetes/cluster.ts'
import { deployGenerated, leaderOf } from '../../helpers/hosts/kubernetes/generated.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const PODS = ['zk-0', 'zk-1', 'zk-2']
const TARGET = '-c kubectl://zk-0 --timeout 20s'
const POD_CODES = /^health\.(pod-unready|service-unready|next-start|restart-pending)$/
const ONLY_PODS = '--only pod-unready,service-unready,next-start,restart-pending'
const RESTART = `zkops roll restart ${TARGET} --member 1 --dry-run`

let cluster: Cluster

async function health(flags = '', env = {}): Promise<HealthResult> {
  return JSON.parse((await cluster.shell(`zkops health check ${TARGET} --json ${flags}`, env)).stdout)
}

const podFindings = ({ findings = [] }: HealthResult) => findings.filter(({ code }) => POD_CODES.test(code))
const podFaults = (result: HealthResult) => podFindings(result).filter(({ severity }) => severity !== 'info')
const textsOf = (result: HealthResult) => podFaults(result).map(({ severity, message }) => `${severity}: ${message}`)

const healthWith = (count: number, flags = ONLY_PODS): Promise<HealthResult> =>
  until(`health finds ${count} faults of pods`, async () => {
    const result = await health(flags)
    return podFaults(result).length === count && result
  })

async function findingsDuring(work: Promise<unknown>) {
  let isDone = false
  const ended = work.finally(() => (isDone = true))
  const findings: ReturnType<typeof podFindings> = []
  do findings.push(...podFindings(await health(ONLY_PODS)))
  while (!isDone)
  await ended
  return findings
}

/** It fails while the claim has a file of this name. */
const probe = (name: string, failureThreshold: number) => ({
  exec: { command: ['sh', '-c', `[ ! -e ${CLAIM}/${name} ] || { echo nc: not found; exit 1; }`] },
  periodSeconds: 3,
  timeoutSeconds: 5,
  failureThreshold,
})

async function onClaims(pods: readonly string[], command: string): Promise<void> {
  for (const pod of pods) await (await cluster.pod(pod)).must(`cd ${CLAIM} && ${command}`)
}

const patch = (object: string, spec: object, type = 'strategic') =>
  cluster.kubectl(`patch ${object} --type ${type} -p '${JSON.stringify({ spec })}'`)

describeInFull('pods under a real kubelet', { timeout: 900_000 }, () => {
  beforeAll(async () => {
    cluster = await startCluster()
  }, 900_000)
  afterAll(() => cluster?.[Symbol.asyncDispose]())

  test('the generated StatefulSet gets no warning during its first start and its rolling update', async () => {
    const ofStart = await findingsDuring(deployGenerated(cluster))
    await cluster.kubectl('rollout restart sts/zk')
    const ofUpdate = await findingsDuring(cluster.serving())
    const settled = await health(ONLY_PODS)
    await cluster.kubectl('delete -f members/kubernetes --cascade=foreground && kubectl delete pvc --all')

    expect([...ofStart, ...ofUpdate].filter(({ severity }) => severity !== 'info')).toEqual([])
    expect(ofUpdate.map(({ message }) => message)).toContainEqual(expect.stringContaining('changes revision zk-'))
    expect(settled.checks).toContainEqual({ code: 'health.service-unready', status: 'ok' })
  })

  test('healthy pods cost four calls of kubectl', async () => {
    await installChart(cluster, {
      edit(spec) {
        Object.assign(spec, { updateStrategy: { type: 'OnDelete' } })
        Object.assign(spec.template.spec, { terminationGracePeriodSeconds: 3 })
        const probes = { readinessProbe: probe('unready', 1), livenessProbe: probe('dead', 15) }
        Object.assign(spec.template.spec.containers[0]!, probes)
      },
    })
    await cluster.type(`mkdir bin && cat >bin/kubectl <<'END' && chmod +x bin/kubectl
#!/bin/sh
case " $* " in *' get '*) echo "$*" >>calls ;; esac
exec /usr/local/bin/kubectl "$@"
END`)
    async function countCalls(flags: string): Promise<number> {
      await cluster.type(`: >calls; PATH=~/bin:$PATH zkops health check ${TARGET} ${flags}`)
      return Number(await cluster.type('wc -l <calls'))
    }

    expect((await countCalls(ONLY_PODS)) - (await countCalls('--only no-quorum'))).toBe(4)
    expect(podFaults(await health())).toEqual([])
  })

  test('a check inside the cluster does not recommend ssh', async () => {
    const zkops = '/opt/node/bin/node /opt/zkops/bin/run.js'
    const { stdout } = await cluster.shell(
      `kubectl exec zk-0 -- env HOME=/tmp ${zkops} health check -c zk:2181 --timeout 20s`,
    )
    expect(stdout).toContain('--connect kubectl://default/zk-')
    expect(stdout).not.toMatch(/ssh:|can restart/)
  })

  test('an unready pod is a warning, and a Service without a ready pod is critical', async () => {
    await onClaims(['zk-1'], 'touch unready')
    const one = await healthWith(1)
    await onClaims(PODS, 'touch unready')
    const all = await healthWith(4)
    const diagnosis = JSON.parse((await cluster.shell(`zkops doctor ${TARGET} --json`)).stdout)
    await onClaims(PODS, 'rm unready')
    await healthWith(0)

    expect(one.status).toBe('warning')
    expect(textsOf(one)).toEqual([
      expect.stringMatching(/pod zk-1 is not ready.*Readiness probe failed: nc: not found/),
    ])
    expect(all.status).toBe('critical')
    expect(textsOf(all)).toContain('error: Service zk has no ready pod, so clients get no server there')
    expect(diagnosis.cause).toBe('health.pod-unready')
    await cluster.type(podFaults(one)[0]!.remedy!.split('run: ')[1]!)
  })

  test('doctor does not call an incident over while the probes keep killing a container', async () => {
    await onClaims(['zk-0'], 'touch unready dead')
    await cluster.shows('pod zk-0', /0\/1 +Running +1/)
    await onClaims(['zk-0'], 'rm dead')
    await until('zk-0 serves', async () => (await cluster.pod('zk-0')).mode())
    const { stdout } = await cluster.shell(`zkops doctor --collect ${TARGET}`)
    await onClaims(['zk-0'], 'rm unready')
    await cluster.serving()

    expect(stdout).toMatch(/Likely cause\n.*pod zk-0 is not ready.*probe failed/)
    expect(stdout).not.toMatch(/incident that is over|firewall/)
    expect(stdout).toMatch(/restarted the container.*latest warning is .*probe failed/)
  })

  test('a Service whose selector matches no pod is critical', async () => {
    await patch('service/zk', { selector: { tier: 'typo' } }, 'merge')
    const result = await healthWith(1)
    await patch('service/zk', { selector: { tier: null } }, 'merge')

    expect(podFaults(result)).toMatchObject([{ severity: 'error', remedy: expect.stringContaining('selector') }])
  })

  test('the silent kubelet of the leader is named, before and after its node becomes NotReady', async () => {
    const node = await cluster.kubectl(`get pod ${await leaderOf(cluster)} -o 'jsonpath={.spec.nodeName}'`)
    const unit = node.replace('node', 'kubelet')
    await cluster.nodes.must(`systemctl stop ${unit}`)
    const early = await cluster.shell(`zkops health check ${TARGET}`)
    await cluster.shows(`node ${node}`, /NotReady/)
    await cluster.shows('sts/zk', /[12]\/3/)
    const late = await cluster.shell(`zkops doctor ${TARGET}`)
    await cluster.nodes.must(`systemctl start ${unit}`)
    await cluster.serving()

    for (const { stdout } of [early, late]) {
      const text = stdout.replaceAll(/\s+/g, ' ')
      expect(text).toContain(`is on node ${node}, whose kubelet does not respond, but the server may still run`)
      expect(text).toContain(`describe node ${node}`)
      expect(text).not.toMatch(/%2[0-9A-F]/)
    }
    expect(late.stdout).toMatch(/Likely cause\nwarning health.member-unreachable/)
    expect(late.stdout).not.toContain('data repair')
  })

  test('the next start needs the objects of the new template, whose revision is pending', async () => {
    const volumes = [
      {
        name: 'stores',
        projected: { sources: [{ secret: { name: 'stores' } }, { configMap: { name: 'extra', optional: true } }] },
      },
      { name: 'unmounted', secret: { secretName: 'unmounted' } },
    ]
    const server = {
      name: 'zookeeper',
      envFrom: [{ configMapRef: { name: 'settings' } }],
      env: [{ name: 'TOKEN', valueFrom: { secretKeyRef: { name: 'token', key: 'a', optional: true } } }],
      volumeMounts: [{ name: 'stores', mountPath: '/stores' }],
    }
    const env = [{ name: 'LOGIN', valueFrom: { secretKeyRef: { name: 'logins', key: 'a' } } }]
    const init = { name: 'init', image: 'bitnami/zookeeper:3.9', command: ['true'], env }
    await patch('sts/zk', { template: { spec: { volumes, containers: [server], initContainers: [init] } } })
    const lacking = await healthWith(6)
    const refusal = await cluster.shell(RESTART)
    await cluster.kubectl('create configmap settings')
    for (const name of ['stores', 'logins'])
      await cluster.kubectl(`create secret generic ${name} --from-literal a=hunter2`)
    const pending = await health(ONLY_PODS)
    const plan = await cluster.shell(RESTART)
    const traffic = await cluster.type('kubectl get secret/logins --no-headers --show-kind -v=10')
    await cluster.kubectl('delete pods --all')
    await cluster.serving()

    const problem = 'server 1 would not start: its pod needs Secret stores, Secret logins and ConfigMap settings'
    expect(textsOf(lacking)).toContainEqual(expect.stringContaining(`error: ${problem}`))
    expect(lacking.restart!.members.map(({ answer }) => answer)).toEqual(['no', 'no', 'no'])
    expect(refusal.exitCode).toBe(5)
    expect((refusal.stdout + refusal.stderr).replaceAll(/\s+/g, ' ')).toContain(problem)
    expect(textsOf(pending)).toEqual(
      PODS.map(() => expect.stringMatching(/^warning: .* changes revision zk-\w+ → zk-/)),
    )
    expect(plan).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/revision\s+zk-/) })
    expect(traffic).toContain('PartialObjectMetadata')
    expect(traffic).not.toContain(btoa('hunter2'))
    expect(podFaults(await health(ONLY_PODS))).toEqual([])
  })

  test('a rolling update decides which pods would get a template that cannot start', async () => {
    // Under OnDelete, the controller never makes a revision the current one.
    await patch('sts/zk', { updateStrategy: { type: 'RollingUpdate' } })
    await cluster.kubectl('rollout status sts/zk')
    const containers = [{ name: 'zookeeper', envFrom: [{ configMapRef: { name: 'later' } }] }]
    const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { partition: 3 } }
    await patch('sts/zk', { updateStrategy, template: { spec: { containers } } })
    const belowPartition = await health(ONLY_PODS)
    await patch('sts/zk', { updateStrategy: { rollingUpdate: null } }, 'merge')
    await cluster.shows('pod zk-2', /CreateContainerConfigError/)
    const stalled = await healthWith(1)
    await cluster.kubectl('delete pod zk-0')
    await cluster.shows('pod zk-0', /1\/1 +Running/)
    await cluster.kubectl('delete pod zk-1')
    await cluster.shows('pod zk-1', /CreateContainerConfigError/)
    await cluster.kubectl('create configmap later')
    await cluster.serving()

    expect(podFindings(belowPartition)).toEqual([])
    expect(textsOf(stalled)).toEqual([expect.stringMatching(/server 2 would not start: its pod needs ConfigMap later/)])
  })

  test('what a Role may not read is not checked, until it has the printed permissions', async () => {
    await cluster.type(`kubectl create role monitor --verb get,create --resource pods,pods/exec &&
      kubectl create rolebinding monitor --role monitor --user monitor`)
    await cluster.type(`kubectl config view --raw -o json | jq '.users[0].user.as = "monitor"' >monitor`)
    const env = { KUBECONFIG: 'monitor' }
    const limited = await health('', env)
    const summary = await cluster.shell(`zkops health check ${TARGET}`, env)
    const [, gets, lists] = /allow get on (.*), and list on (.*)/.exec(limited.toCheckMore!)!
    for (const [verb, resources] of Object.entries({ get: gets!, list: lists! })) {
      await cluster.type(`kubectl create role ${verb} --verb ${verb} --resource ${resources.replaceAll(/, | and /g, ',')} &&
        kubectl create rolebinding ${verb} --role ${verb} --user monitor`)
    }
    const allowed = await health(ONLY_PODS, env)

    const statuses = ({ checks }: HealthResult) =>
      checks.filter(({ code }) => POD_CODES.test(code)).map(({ status }) => status)
    expect(podFaults(limited)).toEqual([])
    expect(statuses(limited)).toEqual(['ok', 'unknown', 'unknown', 'unknown'])
    expect(summary.stdout).toMatch(/not checked: restart.*Services/)
    expect(statuses(allowed)).toEqual(['ok', 'ok', 'ok', 'ok'])
  })

  test('a deleted claim or ConfigMap forbids the next start, and doctor quotes the event of the pod that waits', async () => {
    await cluster.kubectl('delete pvc data-zk-1 --wait=false')
    const ofClaim = await healthWith(1)
    await cluster.kubectl('delete configmap zk-scripts')
    const ofConfigMap = await healthWith(3)
    await cluster.kubectl('delete pod zk-2')
    await cluster.shows('events', /FailedMount +pod\/zk-2 .*zk-scripts" not found/)

    expect(textsOf(ofClaim)).toEqual([expect.stringMatching(/^warning: server 2: claim data-zk-1 is being deleted/)])
    expect(textsOf(ofConfigMap)).toEqual(PODS.map(() => expect.stringMatching(/^error: .*ConfigMap zk-scripts/)))
    for (const command of ['health check', 'doctor --collect']) {
      const { stdout } = await cluster.shell(`zkops ${command} ${TARGET}`)
      expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(/is Pending .*latest warning .*configmap "zk-scripts" not found/)
    }
  })
})
