/* The display state of `ensemble top`, the keys that change it, and the rows that it selects. */

import type { TopClient } from '../../../ensemble/clients/clients.ts'
import type { TopMember } from './sample.ts'

export const TOP_SORTS = ['id', 'requests', 'latency', 'waiting', 'clients', 'lag'] as const

export type TopSort = (typeof TOP_SORTS)[number]

export interface TopView {
  readonly sort: TopSort
  readonly reversed: boolean
  readonly filter: string
  /** The filter is being typed. */
  readonly typing: boolean
  readonly paused: boolean
  /** The list of clients is shown. */
  readonly clients: boolean
  readonly help: boolean
  /** The scroll offset, in lines. */
  readonly scroll: number
  readonly quit: boolean
}

export function initialView(options: Pick<TopView, 'sort' | 'filter' | 'clients'>): TopView {
  return { ...options, reversed: false, typing: false, paused: false, help: false, scroll: 0, quit: false }
}

export interface Viewport {
  /** The number of lines per page. */
  readonly page: number
  /** The number of lines that do not fit on the screen, which is the maximum scroll offset. */
  readonly hiddenLines: number
}

const MAX_FILTER_LENGTH = 40
const KEY_ALIASES: Readonly<Record<string, string>> = { ' ': 'p', '?': 'h', j: 'down', k: 'up' }

/** `key` is a character or the name of a special key. */
export function handleKey(view: TopView, key: string, { page, hiddenLines }: Viewport): TopView {
  if (view.typing) return handleFilterKey(view, key)
  const scrollTo = (scroll: number) => ({ scroll: Math.max(0, Math.min(hiddenLines, scroll)) })
  const changesByKey: Readonly<Record<string, Partial<TopView>>> = {
    q: { quit: true },
    // Escape closes the help if it is open, and otherwise clears the filter.
    escape: { help: false, filter: view.help ? view.filter : '' },
    s: { sort: TOP_SORTS[(TOP_SORTS.indexOf(view.sort) + 1) % TOP_SORTS.length]! },
    r: { reversed: !view.reversed },
    '/': { typing: true, filter: '', scroll: 0 },
    p: { paused: !view.paused },
    c: { clients: !view.clients, scroll: 0 },
    h: { help: !view.help },
    down: scrollTo(view.scroll + 1),
    up: scrollTo(view.scroll - 1),
    pageDown: scrollTo(view.scroll + page),
    pageUp: scrollTo(view.scroll - page),
    home: scrollTo(0),
    end: scrollTo(hiddenLines),
  }
  const change = changesByKey[KEY_ALIASES[key] ?? key]
  return change === undefined ? view : { ...view, ...change }
}

function handleFilterKey(view: TopView, key: string): TopView {
  if (key === 'enter') return { ...view, typing: false }
  if (key === 'escape') return { ...view, typing: false, filter: '' }
  if (key === 'backspace') return { ...view, filter: view.filter.slice(0, -1) }
  // Host names and addresses contain only printable ASCII characters.
  if (!/^[\x20-\x7e]$/.test(key) || view.filter.length >= MAX_FILTER_LENGTH) return view
  return { ...view, filter: view.filter + key }
}

/** Filters and sorts the members. Sorting by id keeps the given order, and all other columns are descending. */
export function visibleMembers(
  members: readonly TopMember[],
  { sort, reversed, filter }: TopView,
): readonly TopMember[] {
  const matchingMembers = members.filter(({ id, host, clientPort, state, version }) =>
    matches(`${id ?? ''} ${host}:${clientPort ?? ''} ${state} ${version ?? ''}`, filter),
  )
  const sorted =
    sort === 'id' ? matchingMembers : [...matchingMembers].sort((a, b) => sortValue(b, sort) - sortValue(a, sort))
  return reversed ? [...sorted].reverse() : sorted
}

export function visibleClients(clients: readonly TopClient[], { filter }: TopView): readonly TopClient[] {
  return clients.filter(({ address }) => matches(address, filter))
}

const matches = (text: string, filter: string): boolean => text.toLowerCase().includes(filter.toLowerCase())

function sortValue(member: TopMember, sort: Exclude<TopSort, 'id'>): number {
  const sortValues = {
    requests: member.requestsPerS,
    latency: member.recentLatencyMs ?? member.latencyMs,
    waiting: member.outstanding,
    clients: member.connections,
    lag: member.lag,
  }
  // An unreported value ranks below every reported one.
  return sortValues[sort] ?? -1
}
