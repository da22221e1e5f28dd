import { quoted } from '../../support/shell-words.ts'
import type { Member } from '../member.ts'
import { DEFAULT_PROMETHEUS_PORT, NO_PROMETHEUS_PORT } from '../prometheus.ts'
import { flagRemedy } from './flag-remedy.ts'
import { filesRule } from './rule.ts'

export const rule = filesRule(
  {
    id: 'L-S01',
    code: 'config.rejected',
    level: 'ERROR',
    summary: 'A server of this release does not start with this file.',
    cause: 'The configuration parser rejects a value, a line or a combination of settings.',
    evidence: "The server's error message. --json shows the verdict of every release line.",
    remedy: 'Fix the reported error and run lint again: a server reports only the first error.',
    source: 'QuorumPeerConfig.parse',
  },
  function* ({ release, verdicts }) {
    for (const [member, { accepted, serverError }] of verdicts) {
      if (accepted) continue
      if (serverError?.endsWith('(Is a directory)') && member.settings.size === 0) {
        yield {
          member,
          message: `no configuration in ${member.file}: found no zoo.cfg, zookeeper.properties or zookeeper.conf`,
          remedy: 'Pass the configuration file, or a directory that contains it.',
          evidence: { serverError, zookeeper: release.name, noConfiguration: true },
        }
        continue
      }
      const message = `ZooKeeper ${release.name} rejects this file: ${serverError}`
      yield {
        member,
        message,
        remedy: remedyFor(member, serverError ?? ''),
        evidence: { serverError, zookeeper: release.name },
      }
    }
  },
)

/** Returns a remedy for causes that are not obvious from the server's error message. */
function remedyFor(member: Member, serverError: string): string | undefined {
  const settings = [...member.settings.values(), ...(member.dynamic?.settings ?? [])]
  const servers = settings.filter(({ key }) => key.startsWith('server.'))
  const padded = servers.find(({ value, padded }) => padded && serverError.includes(value.split(/[:;]/).at(-1)!))
  if (padded !== undefined) {
    const fix = padded.file === '-' ? 'Remove it.' : `Remove it with: zkops config fmt ${quoted(padded.file)}`
    return `${padded.key} on line ${padded.line} has trailing whitespace. ${fix}`
  }
  if (serverError === NO_PROMETHEUS_PORT) {
    return `Set metricsProvider.httpPort=${DEFAULT_PROMETHEUS_PORT}, which was the default up to 3.9.`
  }
  if (/multiAddress/i.test(serverError)) return flagRemedy(member, '-Dzookeeper.multiAddress.enabled=true')
  if (!/Name or service not known|name resolution/.test(serverError)) return undefined
  return 'The name does not resolve on this machine. Correct it, or run lint where it resolves.'
}
