/* Edits that only a new container or pod applies. The printed command is run, and the result is read from the servers. */

import { afterAll, beforeAll, expect, test } from 'vitest'
import { operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import {
  askContainer,
  composeFile,
  containersServe,
  shareConnections,
  startEngineHost,
} from '../../helpers/hosts/engine.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { startSavedChart } from '../../helpers/hosts/kubernetes/saved-chart.ts'
import { type Network, startNetwork } from '../../helpers/hosts/network.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

const TIMEOUT_MS = 900_000
const OPTIONS = { timeout: TIMEOUT_MS }
const CONTAINERS = ['prod-zoo1-1', 'prod-zoo2-1', 'prod-zoo3-1']
const TARGET = '-c docker://prod-zoo1-1'

const printedRoll = (output: string): string => `${/run: (zkops roll .*)$/m.exec(output)![1]} --settle 0s --execute`

describeInFull('a project of the real Compose, with two files and an env file', () => {
  let network: Network
  let host: Host
  const type = (line: string, exitCode?: number) => operatorShell(host).type(`cd /; ${line}`, exitCode)
  const edit = (file: string, script: string) => type(`sed -i '${script}' ~/'my app'/${file}`)
  const startTimes = () => host.must(`docker inspect -f {{.State.StartedAt}} ${CONTAINERS.join(' ')}`)
  const answers = (word: string) => Promise.all(CONTAINERS.map((name) => askContainer(host, name, word)))
  const heaps = async () => {
    const commandLines = await Promise.all(
      CONTAINERS.map((name) => host.must(`docker exec ${name} cat /proc/1/cmdline`)),
    )
    return commandLines.map((line) => line.match(/-Xmx\w+/g)!.at(-1))
  }

  beforeAll(async () => {
    network = await startNetwork()
    host = await startEngineHost(network, 'zk1', { releases: ['3.8.6', '3.9.5'] })
    const limit = '{environment: {ZOO_MAX_CLIENT_CNXNS: $LIMIT, PRICE: $$5}}'
    await host.write('my app/base.yaml', composeFile(3, '3.8.6'), 'admin')
    await host.write('my app/site.yaml', `services: {zoo1: ${limit}, zoo2: ${limit}, zoo3: ${limit}}\n`, 'admin')
    await host.write('my app/site.env', 'LIMIT=50\n', 'admin')
    await type("cd ~/'my app' && docker compose -p prod -f base.yaml -f site.yaml --env-file site.env up -d")
    await containersServe(host, CONTAINERS)
  }, TIMEOUT_MS)
  afterAll(() => network?.[Symbol.asyncDispose]())

  test('the command that heap prints applies the edit, and so would a plain restart', OPTIONS, async () => {
    const advice = await type(`zkops heap 96m ${TARGET}`, 5)
    await edit('base.yaml', 's/-Xmx80m/-Xmx96m/')
    expect(await type(`zkops roll restart ${TARGET} --member 1 --dry-run`)).toContain('--force-recreate')

    await type(printedRoll(advice))
    expect(await heaps()).toEqual(['-Xmx96m', '-Xmx96m', '-Xmx96m'])
  })

  test('a project without edits is restarted without a word about it', OPTIONS, async () => {
    expect(await type(`zkops roll restart ${TARGET} --dry-run --verbose`)).not.toMatch(
      /warning|same-container|compose-not/,
    )
  })

  test('a setting from the env file reaches only the selected member', OPTIONS, async () => {
    await edit('site.env', 's/50/70/')
    const accepted = await type(`zkops roll restart ${TARGET} --member 1 --accept same-container --execute`)
    expect(accepted).toContain('does not apply the change of ZOO_MAX_CLIENT_CNXNS')

    await type(`zkops roll restart ${TARGET} --member 2 --execute`)
    expect((await answers('conf')).map((text) => /maxClientCnxns=(\d+)/.exec(text)![1])).toEqual(['50', '70', '50'])
  })

  test('a default that the shell has overridden refuses no restart', OPTIONS, async () => {
    await edit('base.yaml', `s/-Xmx96m/-Xmx\${HEAP:-80m}/`)
    expect(await type(`zkops roll restart ${TARGET} --member 2 --dry-run`)).toContain('roll.same-container')
    await edit('base.yaml', 's/-Xmx..HEAP:-80m./-Xmx96m/')
  })

  test('an upgrade from another machine restarts nothing until the image changes', OPTIONS, async () => {
    const operator = await startEngineHost(network, 'zk2', { releases: [] })
    await shareConnections(operator)
    const remote = operatorShell(operator).type
    await type(`zkops create /kept yes ${TARGET} --execute`)
    const before = await startTimes()
    const advice = await remote(`DOCKER_HOST=ssh://zk1 zkops upgrade --to 3.9.5 ${TARGET} --execute`, 5)
    expect(advice).toContain('Change the image in /home/admin/my app/base.yaml')
    await remote(printedRoll(advice), 5)
    expect(await startTimes()).toBe(before)

    await edit('base.yaml', 's/3.8.6/3.9.5/')
    await remote(printedRoll(advice))
    for (const answer of await answers('srvr')) expect(answer).toContain('version: 3.9.5')
    expect(await type(`zkops get /kept ${TARGET}`)).toContain('yes')
  })
})

describeInFull('pods of a real cluster', () => {
  test('no pod is deleted while its claim is being deleted', OPTIONS, async () => {
    await using cluster = await startSavedChart()
    const { type } = cluster
    expect(await type('zkops health')).toMatch(/^not checked: .*reboot/m)
    await type('kubectl delete pvc data-zk-1 --wait=false')

    await type('zkops restart --member 1 --dry-run')
    expect(await type('zkops restart --all --execute 2>&1', 2)).toContain('claim data-zk-1 is being deleted')
    const repair = 'zkops data repair --member 2 --remedy data.resync --hold --execute 2>&1'
    expect(await type(repair, 5)).toContain('claim data-zk-1 is being deleted')
  })

  test(
    'an upgrade deletes no pod while the image is unchanged, and OnDelete leaves the pods to a roll',
    OPTIONS,
    async () => {
      await using cluster = await startSavedChart('Parallel', { tags: ['3.9', '3.10.0'] })
      const { type } = cluster
      const podIds = () => type("kubectl get pods -o 'jsonpath={..metadata.uid}'")
      const before = await podIds()
      const upgrade = 'zkops upgrade --to 3.10.0 --accept java-version'

      expect(await type(`${upgrade} --execute 2>&1`, 5)).toContain('Change the image in StatefulSet zk')
      expect(await type('zkops heap 96m 2>&1', 5)).toContain('Kubernetes replaces the pods')
      expect(await podIds()).toBe(before)

      await type(`kubectl patch sts zk -p '{"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}}}'`)
      await type("kubectl set image sts/zk '*=bitnami/zookeeper:3.10.0'")
      expect(await type(`${upgrade} --execute`)).toContain('delete pod')
      expect(await type("kubectl get pods -o 'jsonpath={..spec..image}'")).toMatch(/^(\S+:3\.10\.0 ?){3}$/)

      await type('kubectl set env sts/zk ZOO_MAX_CLIENT_CNXNS=321')
      await type('zkops roll restart --if-pending --execute')
      const environments = await type("kubectl get pods -o 'jsonpath={..env}'")
      expect(environments.match(/"321"/g)).toHaveLength(3)
    },
  )
})
