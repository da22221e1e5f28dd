/* Reads a Grafana dashboard from a real Prometheus. This is a model of Grafana: its variables, legends and value mappings. */

import type { Prometheus, Series } from '../programs/prometheus.ts'

/** What each panel shows, by title: one text for each series that has a number. */
export async function readPanels(
  dashboard,
  prometheus: Prometheus,
  ensemble: string,
  atMs = Date.now(),
): Promise<Record<string, string[]>> {
  const shown = {}
  for (const { title, type, targets, options, fieldConfig } of dashboard.panels) {
    const words = fieldConfig.defaults.mappings?.[0].options ?? {}
    const hasNames = type === 'timeseries' || options.textMode === 'value_and_name'
    shown[title] = []
    for (const { expr, legendFormat } of targets) {
      const query = expr.replaceAll('$ensemble', ensemble).replaceAll('$__rate_interval', '1m')
      const { result } = await prometheus.api<{ result: Series[] }>('query', { query, time: String(atMs / 1000) })
      for (const { metric, value } of result.filter(({ value }) => value[1] !== 'NaN')) {
        const name = legendFormat.replace(/\{\{(\w+)\}\}/g, (_, label) => metric[label])
        const text = words[value[1]]?.text ?? value[1]
        shown[title].push(hasNames ? `${name}: ${text}` : text)
      }
    }
  }
  return shown
}

/** The choices of a variable whose query is `label_values(SELECTOR, LABEL)`. */
export function variableChoices(dashboard, prometheus: Prometheus, variable: string): Promise<string[]> {
  const { query } = dashboard.templating.list.find(({ name }) => name === variable)
  const [, selector, label] = /^label_values\((.*), (\w+)\)$/.exec(query)!
  return prometheus.api(`label/${label}/values`, { 'match[]': selector })
}
