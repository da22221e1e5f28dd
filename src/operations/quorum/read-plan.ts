/*
 * Reads the plan to simulate, from membership lists or from a file in one of these formats:
 *
 *   text   one step per line, as [keyword] LIST; commas or spaces separate the entries, and # begins a comment
 *            now LIST               the initial membership
 *            down|behind|empty IDS  members that are down, lack the latest writes, or have lost their disk
 *            reconfig|files LIST    the next membership, by reconfig or by editing files and restarting
 *            restart|stop|start|start-empty IDS
 *            LIST                   the initial membership if it is the first, and otherwise the next one
 *   JSON   a list of lists, or a plan that zkops saved
 */

import { unescapeEntry } from '../../config/entries.ts'
import type { QuorumPlan, Step } from '../../quorum/check-plan.ts'
import { type ParsedMembership, parseMembership } from '../../quorum/membership.ts'
import { PLAN_FORMAT } from '../../quorum/plan-format.ts'
import { ZkopsError } from '../../support/errors.ts'
import { parseServerId } from '../../support/id64.ts'
import { LIMITS, readTextInput } from '../../support/limits.ts'

export type Method = 'reconfig' | 'files'

export interface ParsedPlan extends QuorumPlan {
  readonly from: ParsedMembership
  /** All memberships, including the initial one. */
  readonly memberships: readonly ParsedMembership[]
  /** Whether some steps specify only a membership, without the method that applies it. */
  readonly open: boolean
}

/** A `ParsedPlan` while it is being read. */
interface PlanParts {
  /** The initial membership. Undefined until the first one has been read. */
  now?: ParsedMembership
  readonly memberships: ParsedMembership[]
  readonly steps: Step[]
  readonly down: number[]
  readonly behind: number[]
  readonly empty: number[]
  open: boolean
}

/** Builds a plan that applies the membership lists in order. Throws `usage`. */
export function planOfLists(lists: readonly string[], method: Method): ParsedPlan {
  const parts = emptyParts()
  for (const list of lists) addMembership(parts, list, method)
  return toPlan(parts, '--servers')
}

/** Throws `input.*` for an unreadable file or an invalid plan. */
export async function readPlan(file: string, method: Method, signal: AbortSignal): Promise<ParsedPlan> {
  const text = await readTextInput(file, LIMITS.simulation, signal)
  const parts = emptyParts()
  try {
    const isJson = /^\s*[[{]/.test(text)
    if (isJson) {
      addJson(parts, text, method)
    } else {
      for (const [i, line] of text.split(/\r\n?|\n/).entries()) addLine(parts, line, i + 1, method)
    }
    return toPlan(parts, file)
  } catch (error) {
    if (!(error instanceof ZkopsError)) throw error
    throw new ZkopsError('input.plan', `${file}: ${error.message}`, { file, hint: error.hint, cause: error })
  }
}

function emptyParts(): PlanParts {
  return { memberships: [], steps: [], down: [], behind: [], empty: [], open: false }
}

function toPlan(parts: PlanParts, source: string): ParsedPlan {
  const { now: from, ...rest } = parts
  if (from === undefined) throw new ZkopsError('usage', `there is no membership in ${source}`)
  if (rest.steps.length === 0) throw new ZkopsError('usage', `there is no step in ${source}`)
  return { ...rest, from, emptyReturns: false }
}

/** The first membership is the initial one, and each later one adds a step. `isExplicit`: the plan names the method. */
function addMembership(parts: PlanParts, list: string, method: Method, { isExplicit = false } = {}): void {
  const membership = parseMembership(splitEntries(list))
  parts.memberships.push(membership)
  if (parts.now === undefined) {
    parts.now = membership
    return
  }
  parts.steps.push({ kind: method, to: membership })
  if (!isExplicit) parts.open = true
}

const COMMENT = /(^|\s)#.*/s
/** Matches any line, because both parts are optional. */
const KEYWORD_AND_LIST = /^(?:([a-z-]+)(?:\s+|$))?(.*)$/s

function addLine(parts: PlanParts, line: string, lineNumber: number, method: Method): void {
  const text = line.replace(COMMENT, '').trim()
  if (text === '') return
  const [, keyword, list = ''] = KEYWORD_AND_LIST.exec(text)!
  try {
    addStatement(parts, keyword, list, method)
  } catch (error) {
    if (!(error instanceof ZkopsError)) throw error
    throw new ZkopsError('usage', `line ${lineNumber}: ${error.message}`, { hint: error.hint })
  }
}

function addStatement(parts: PlanParts, keyword: string | undefined, list: string, method: Method): void {
  switch (keyword) {
    case undefined:
      return addMembership(parts, list, method)
    case 'now':
      if (parts.now !== undefined) throw new ZkopsError('usage', 'the initial membership is specified twice')
      return addMembership(parts, list, method)
    case 'reconfig':
    case 'files':
      if (parts.now === undefined) throw new ZkopsError('usage', 'the initial membership must come first: now LIST')
      return addMembership(parts, list, keyword, { isExplicit: true })
    case 'down':
    case 'behind':
    case 'empty':
      parts[keyword].push(...idsOf(list))
      return
    case 'restart':
    case 'stop':
      parts.steps.push({ kind: keyword, ids: idsOf(list) })
      return
    case 'start':
    case 'start-empty':
      parts.steps.push({ kind: 'start', ids: idsOf(list), empty: keyword === 'start-empty' })
      return
    default:
      throw new ZkopsError('usage', `unknown step "${keyword}"`, {
        hint: 'Use now, down, behind, empty, reconfig, files, restart, stop, start or start-empty, followed by ids or server.N entries.',
      })
  }
}

function splitEntries(list: string): readonly string[] {
  return unescapeEntry(list).match(/[^\s,]+/g) ?? []
}

/** Parses server ids that are separated by commas or spaces. */
export function idsOf(list: string): number[] {
  return splitEntries(list).map(parseServerId)
}

function addJson(parts: PlanParts, text: string, method: Method): void {
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch (error) {
    throw new ZkopsError('usage', `invalid JSON: ${(error as Error).message}`)
  }
  if (Array.isArray(json)) {
    for (const list of json) addMembership(parts, joinJsonList(list), method)
    return
  }
  addSavedPlan(parts, json as PlanDocument)
}

/** A plan, or a document that wraps one in `plan`. Its values are not validated yet. */
interface PlanDocument {
  readonly zkopsPlan?: unknown
  readonly plan?: PlanDocument
  readonly base?: Record<string, unknown>
}

function addSavedPlan(parts: PlanParts, document: PlanDocument): void {
  const { zkopsPlan = PLAN_FORMAT } = document
  if (zkopsPlan !== PLAN_FORMAT) {
    const message = `the saved plan has version ${JSON.stringify(zkopsPlan)}, but this zkops reads only version ${PLAN_FORMAT}`
    throw new ZkopsError('usage', message, { hint: 'Use the zkops release that saved the plan, or save it again.' })
  }
  const { base } = document.plan ?? document
  const memberships = base?.memberships
  if (!Array.isArray(memberships)) {
    throw new ZkopsError('usage', 'the plan has no base.memberships', {
      hint: 'Save a plan with zkops reconfig … -o FILE, or write one: zkops help quorum.',
    })
  }
  for (const list of memberships) addMembership(parts, joinJsonList(list), 'reconfig', { isExplicit: true })
  for (const keyword of ['down', 'behind'] as const) parts[keyword].push(...idsOf(joinJsonList(base?.[keyword] ?? [])))
}

function joinJsonList(list: unknown): string {
  const entries = Array.isArray(list) ? list : [list]
  if (entries.every((entry) => typeof entry === 'string' || typeof entry === 'number')) return entries.join(',')
  throw new ZkopsError('usage', 'invalid membership: expected a list of ids or server.N entries')
}
