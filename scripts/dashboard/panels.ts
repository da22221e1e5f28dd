/* The two kinds of panel in the dashboard: a present value, and a graph over time. */

import * as common from '@grafana/grafana-foundation-sdk/common'
import * as dashboard from '@grafana/grafana-foundation-sdk/dashboard'
import { DataqueryBuilder } from '@grafana/grafana-foundation-sdk/prometheus'
import * as stat from '@grafana/grafana-foundation-sdk/stat'
import * as timeseries from '@grafana/grafana-foundation-sdk/timeseries'
import { UNKNOWN } from './queries.ts'

export const DATA_SOURCE = { type: 'prometheus', uid: '$datasource' }

export interface Reading {
  readonly title: string
  readonly description: string
  readonly query: string
  /** The width, in 24ths of the page. */
  readonly span: number
  readonly unit?: string
  /** The name of each series. */
  readonly legend?: string
}

export interface Verdict extends Reading {
  /** Each colour applies from its value upwards. */
  readonly colors: readonly (readonly [from: number, color: string])[]
  /** The words that are shown in place of values. */
  readonly words?: Readonly<Record<number, string>>
}

const target = (query: string, legend: string): DataqueryBuilder =>
  new DataqueryBuilder().refId('A').datasource(DATA_SOURCE).expr(query).legendFormat(legend)

/** The query is an instant one, because the last value of a range may be old. Without a value, the panel is grey. */
export function verdict({ title, description, query, span, unit, legend, colors, words }: Verdict): stat.PanelBuilder {
  const steps = [{ value: null, color: 'gray' }, ...colors.map(([value, color]) => ({ value, color }))]
  const texts = Object.entries({ [UNKNOWN]: 'Unknown', ...words }).map(([value, text]) => [value, { text }])
  return new stat.PanelBuilder()
    .title(title)
    .description(description)
    .span(span)
    .height(5)
    .datasource(DATA_SOURCE)
    .withTarget(target(query, legend ?? title).instant())
    .reduceOptions(new common.ReduceDataOptionsBuilder().calcs(['last']))
    .unit(unit ?? 'none')
    .noValue('Unknown')
    .mappings([{ type: dashboard.MappingType.ValueToText, options: Object.fromEntries(texts) }])
    .thresholds(new dashboard.ThresholdsConfigBuilder().mode(dashboard.ThresholdsMode.Absolute).steps(steps))
    .colorScheme(new dashboard.FieldColorBuilder().mode(dashboard.FieldColorModeId.Thresholds))
    .colorMode(common.BigValueColorMode.BackgroundSolid)
    .graphMode(common.BigValueGraphMode.None)
    .textMode(legend === undefined ? common.BigValueTextMode.Value : common.BigValueTextMode.ValueAndName)
}

/** A time without samples is a gap in the line. */
export function graph({ title, description, query, span, unit, legend }: Reading): timeseries.PanelBuilder {
  return new timeseries.PanelBuilder()
    .title(title)
    .description(description)
    .span(span)
    .height(7)
    .datasource(DATA_SOURCE)
    .withTarget(target(query, legend ?? 'server {{member}}').range())
    .unit(unit ?? 'short')
    .min(0)
    .spanNulls(false)
    .colorScheme(new dashboard.FieldColorBuilder().mode(dashboard.FieldColorModeId.PaletteClassic))
    .legend(
      new common.VizLegendOptionsBuilder()
        .showLegend(true)
        .displayMode(common.LegendDisplayMode.List)
        .placement(common.LegendPlacement.Bottom),
    )
}
