/* A command in a remedy always comes last, so that flags can be appended here and the user can copy it. */
import type { Finding } from '../support/finding.ts'
import { quoted } from '../support/shell-words.ts'
import type { Target } from './inventory/target.ts'

const LIVE_COMMAND = /: zkops (ensemble|health|reconfig|znode) [a-z]+( --[a-z-]+| \/)*$/

/** Appends the target, login and TLS flags to live commands. `state` is the check's state file, which forecasts read. */
export function withTargetFlags(
  findings: readonly Finding[],
  { flags }: Pick<Target, 'flags'>,
  state?: string,
): readonly Finding[] {
  return findings.map((finding) => {
    const { remedy = '' } = finding
    if (!LIVE_COMMAND.test(remedy)) return finding
    const history = state !== undefined && remedy.endsWith(' forecast') ? ` --state ${quoted(state)}` : ''
    return { ...finding, remedy: `${remedy}${flags}${history}` }
  })
}
