/* A command in a remedy comes last or is quoted, so that flags can be appended here and the user can copy it. */
import type { Finding } from '../support/finding.ts'
import { quoted } from '../support/shell-words.ts'
import type { Target } from './inventory/target.ts'

const DIAGNOSE = /zkops diagnose --collect$/
const RESTART = /(?<=")zkops roll restart(?=")/
const LIVE_COMMAND = /: zkops (ensemble|health|reconfig|znode) [a-z]+( --[a-z-]+| \/)*$/

type RemedyTarget = Pick<Target, 'flags'> & Partial<Pick<Target, 'servers'>>

/** The command that plans the recovery. It takes a zoo.cfg as an argument. */
export function diagnoseCommand({ flags, servers }: RemedyTarget): string {
  return `zkops diagnose${servers?.some(({ exec }) => exec) ? ' --collect' : ''}${flags.replace(' --config ', ' ')}`
}

/** Appends the target, login and TLS flags to live commands. `state` is the check's state file, which forecasts read. */
export function withTargetFlags(
  findings: readonly Finding[],
  target: RemedyTarget,
  state?: string,
): readonly Finding[] {
  return findings.map((finding) => {
    if (finding.remedy === undefined) return finding
    const servers = /^[1-9]\d*$/.test(finding.member ?? '') ? ` --member ${finding.member}` : ''
    const remedy = finding.remedy.replace(RESTART, (command) => command + target.flags + servers)
    if (DIAGNOSE.test(remedy)) return { ...finding, remedy: remedy.replace(DIAGNOSE, () => diagnoseCommand(target)) }
    if (!LIVE_COMMAND.test(remedy)) return { ...finding, remedy }
    const history = state !== undefined && remedy.endsWith(' forecast') ? ` --state ${quoted(state)}` : ''
    return { ...finding, remedy: `${remedy}${target.flags}${history}` }
  })
}
