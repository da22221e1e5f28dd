/* Remedies for required logs that the server skips because a tool such as logrotate has compressed them. */
import { existsSync } from 'node:fs'
import { quoted } from '../../../support/shell-words.ts'
import { type RemedyContext, shellProposal } from './proposals.ts'
import { NOTHING, type Proposal } from './remedy.ts'
import { buildCommand } from './without-snapshot.ts'

export function decompressProposals({ losses, start, serverPaths, options }: RemedyContext): readonly Proposal[] {
  const files = losses.flatMap(({ file }) => {
    const plain = /^((?:.*\/)?log\.[0-9a-f]+)\.(?:gz|snappy)$/.exec(file)?.[1]
    return plain === undefined || existsSync(plain) || start.logs.some((log) => log.file === file) ? [] : [file]
  })
  if (files.length === 0) return []
  if (files.every((file) => file.endsWith('.gz'))) {
    return [
      shellProposal(
        ['gunzip', ...files.map(quoted)].join(' '),
        NOTHING,
        'servers cannot read compressed logs; afterwards, run zkops data doctor again',
      ),
    ]
  }
  const why = 'servers cannot read compressed logs: builds a directory with all of the data, to replace this one'
  return [shellProposal(buildCommand(serverPaths, `--zookeeper ${options.settings.release.line}`), NOTHING, why)]
}
