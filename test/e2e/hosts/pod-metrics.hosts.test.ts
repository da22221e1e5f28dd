/* The Prometheus files for a chart in a real cluster. */
import { expect, test } from 'vitest'
import { PROMETHEUS_DIR } from '../../helpers/hosts/deployments/install.ts'
import { prometheusJars } from '../../helpers/hosts/deployments/prometheus.ts'
import { installChart } from '../../helpers/hosts/kubernetes/chart.ts'
import { startCluster } from '../../helpers/hosts/kubernetes/cluster.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

const METRICS = { ZOO_ENABLE_PROMETHEUS_METRICS: 'yes', ZOO_PROMETHEUS_METRICS_PORT_NUMBER: '9141' }

describeInFull('a chart with metrics', () => {
  test('is scraped at its own port, under the name of its namespace', { timeout: 900_000 }, async () => {
    await using cluster = await startCluster({ nodes: 1, mounts: { [PROMETHEUS_DIR]: await prometheusJars() } })
    const { type } = cluster
    await installChart(cluster, { env: METRICS })

    await type(`zkops init kubectl://zk-0 --inventory saved.yaml --execute`)
    for (const [output, target] of Object.entries({ address: '-c kubectl://zk-0', saved: '--inventory saved.yaml' })) {
      const generate = `zkops config generate ${target} --with prometheus --output ${output} --execute --json`
      expect(JSON.parse((await cluster.shell(generate)).stdout).next).toEqual([
        expect.stringContaining('Prometheus inside the cluster'),
      ])
      const directory = `${output}/prometheus`
      expect(await type(`ls ${directory}`)).toBe('alerts.yml\ndashboard.json\nprometheus.yml\n')
      expect(await type(`cat ${directory}/alerts.yml`)).not.toContain('ZooKeeperCheck')
      await type(`promtool check config ${directory}/prometheus.yml`)

      const config = await type(`cat ${directory}/prometheus.yml`)
      expect(config).toContain('job_name: zookeeper-default-zk\n')
      const targets = [...config.matchAll(/targets: \["(.*):(\d+)"\]/g)]
      expect(targets).toHaveLength(3)
      for (const [, host, port] of targets) {
        const scrape = `exec 3<>/dev/tcp/${host}/${port}; printf "GET /metrics HTTP/1.0\\r\\n\\r\\n" >&3; cat <&3`
        expect(await cluster.kubectl(`exec zk-0 -- bash -c '${scrape}'`)).toContain('\nquorum_size 3')
      }
    }
  })
})
