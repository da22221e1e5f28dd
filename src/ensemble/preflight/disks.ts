/* Whether a member can write the files of its start, and whether its data disks have space. Pure. */

import { judgeWrites } from '../../datadir/access/obstacles.ts'
import type { StartEvidence } from '../../datadir/access/start-evidence.ts'
import { onMemberHost } from '../../support/advice.ts'
import { type CommandTarget, memberCommand } from '../member-command.ts'
import { no, type Outcome, passIfExamined, unknown } from './answer.ts'
import { accessRemedy, type DataEvidence, directoryCheckItems, gapsOf, NOT_LISTED, startEvidenceOf } from './data.ts'

export function judgeDisks(evidence: DataEvidence, target: CommandTarget | undefined): Outcome {
  const { id, survey } = evidence
  const start = startEvidenceOf(evidence)
  if (start === undefined) return unknown(NOT_LISTED)
  const writes = judgeWrites(start)
  // A mere risk does not block the change, except that of a nearly full disk.
  const obstacle = writes.obstacles.find(({ effect, space }) => effect !== 'risk' || space !== undefined)
  if (obstacle !== undefined) {
    const remedy =
      obstacle.space === undefined
        ? accessRemedy(writes, survey, 'Make the directory writable')
        : purgeRemedy(id, target)
    return no('disk', `server ${id} ${obstacle.problem}`, remedy)
  }

  const { outputFile } = survey
  if (outputFile?.writable.answer === 'no') {
    const problem = `server ${id} would not start, because zkServer.sh cannot write ${outputFile.path}: ${outputFile.writable.why}`
    return no('disk', problem, "Give that file to the server's user, also in any rule of logrotate that creates it")
  }

  const warning = lowSpaceWarning(evidence, start)
  const risks = writes.obstacles.map(({ path, problem }) => ({ subject: path, gap: `the server ${problem}` }))
  return passIfExamined([...directoryCheckItems(evidence), ...risks, ...gapsOf(writes)], warning)
}

function purgeRemedy(id: number, target: CommandTarget | undefined): string {
  const purge = memberCommand('data purge --keep 3', target, id)
  const command = purge ? `"${purge}"` : onMemberHost('zkops data purge', `server ${id}`)
  return `Free space first, for example with ${command}`
}

function lowSpaceWarning({ id, answer }: DataEvidence, { snapshots, logs }: StartEvidence): string | undefined {
  const dataBytes = answer?.metrics.get('approximate_data_size') ?? 0
  const freeBytes = Math.min(...[snapshots, logs].flatMap(({ disk }) => disk?.freeBytes ?? []))
  return freeBytes < dataBytes ? `server ${id} has ${freeBytes} bytes free and ${dataBytes} bytes of data` : undefined
}
