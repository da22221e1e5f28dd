/* The examples in the help that name a container or a pod, on real Docker and a real cluster. */

import { test } from 'vitest'
import { expectExampleResult } from '../helpers/assertions/example.ts'
import { examplesIn } from '../helpers/cli/example-places.ts'
import { deployOnOneEngine } from '../helpers/hosts/compose-project.ts'
import { installChart } from '../helpers/hosts/kubernetes/chart.ts'
import { startCluster } from '../helpers/hosts/kubernetes/cluster.ts'
import { startNetwork } from '../helpers/hosts/network.ts'
import { describeInFull } from '../helpers/hosts/suite.ts'

describeInFull('the examples', () => {
  test('on a Compose project', async () => {
    await using network = await startNetwork()
    const { operator } = await deployOnOneEngine(network, { releases: ['3.9.5'] })
    for (const example of examplesIn('containers')) {
      expectExampleResult(example, await operator.run(example.line, { user: 'admin' }))
    }
  })

  test('on a StatefulSet', { timeout: 1_200_000 }, async () => {
    await using cluster = await startCluster({ nodes: 1 })
    await installChart(cluster)
    for (const example of examplesIn('pods')) expectExampleResult(example, await cluster.shell(example.line))
  })
})
