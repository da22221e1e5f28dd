/*
 * Verifies that each member has written the committed membership to its files (POST6). A server
 * that cannot write its dynamic file only logs an error, and would start with the old membership.
 */

import { versionOfName } from '../../../config/verdict/read-pairs.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { nameList } from '../../../ensemble/network/model.ts'
import { nextStartFor } from '../../../ensemble/preflight/judge.ts'
import { listChange } from '../../../ensemble/preflight/server-lists.ts'
import type { Survey } from '../../../hosts/survey/model.ts'
import type { NextStart } from '../../../hosts/survey/next-start.ts'
import { isUnknownStart } from '../../../hosts/survey/next-start.ts'
import { membershipOf } from '../../../net/observe/membership.ts'
import { idOf, type ObservedMember } from '../../../net/observe/model.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Check } from '../../../support/change.ts'
import { reasonText } from '../../../support/plan-phrases.ts'
import { SETUP_GAPS } from '../../../support/setup-gaps.ts'
import { executorFor, surveyOf } from '../host-access.ts'
import type { CommittedConfig } from '../observe/observe.ts'

interface FileResult {
  readonly id: number
  /** Null if unknown. */
  readonly stored: boolean | null
  readonly failure?: Survey['failure']
}

export async function storedCheck(
  members: readonly ObservedMember[],
  committed: CommittedConfig,
  target: Target,
  signal: AbortSignal,
): Promise<Check> {
  const results = await Promise.all(members.map((member) => inspectFiles(member, committed, target, signal)))
  return summarize(results, committed.version)
}

async function inspectFiles(
  member: ObservedMember,
  committed: CommittedConfig,
  target: Target,
  signal: AbortSignal,
): Promise<FileResult> {
  const id = idOf(member)!
  const survey = await surveyOf(member, executorFor(member, committed.membership.lines.get(id), target), signal)
  const next = nextStartFor({ id, survey })
  // If no server process was found, the file may be a copy that the server does not use.
  if (isUnknownStart(next) || survey?.process === undefined) return { id, stored: null, failure: survey?.failure }
  return { id, stored: isStored(next, committed) }
}

/** Without dynamic reconfiguration, a membership has no version and no server writes it, so the lists are compared. */
function isStored({ config, dynamic, list }: NextStart, { version, text }: CommittedConfig): boolean | null {
  if (version === 0n) {
    const running = membershipOf(text.split('\n'), 'file')
    if (list === undefined || running === null) return null
    return list !== null && listChange(list, running) === undefined
  }
  // The version is the hexadecimal suffix of the file name, as in zoo.cfg.dynamic.100000003.
  const fileVersion = versionOfName(config.dynamic?.file ?? '')
  return fileVersion !== null && BigInt(`0x${fileVersion}`) >= version && dynamic !== 'missing'
}

function summarize(results: readonly FileResult[], version: bigint): Check {
  const confirmedIds = results.filter((result) => result.stored === true).map(({ id }) => String(id))
  const failedIds = results.filter((result) => result.stored === false).map(({ id }) => String(id))
  const uncheckedIds = results.filter((result) => result.stored === null).map(({ id }) => String(id))
  const check = 'POST6 files on disk'
  const subject = version === 0n ? 'the server list' : `version ${hex64(version)}`
  if (failedIds.length > 0) {
    const remedy =
      version === 0n
        ? 'Restore its entries'
        : 'Make the directory of zoo.cfg writable for the server, and run zkops roll restart'
    const detail = `${subject} was not stored by ${nameList(failedIds)}, so a stop of all members would undo the change. ${remedy}`
    return { check, ok: false, detail }
  }
  const storedNotes = confirmedIds.length === 0 ? [] : [`${subject} is stored by ${nameList(confirmedIds)}`]
  const failure = results.find((result) => result.failure !== undefined)?.failure
  const cause = failure === undefined ? '' : ` ${reasonText(failure)}`
  const uncheckedNotes = uncheckedIds.length === 0 ? [] : [`${SETUP_GAPS.noFiles} ${nameList(uncheckedIds)}${cause}`]
  return {
    check,
    ok: uncheckedNotes.length === 0 ? true : null,
    detail: [...storedNotes, ...uncheckedNotes].join('; '),
    ...(uncheckedIds.length > 0 && failure === undefined && { gap: 'noFiles' }),
  }
}
