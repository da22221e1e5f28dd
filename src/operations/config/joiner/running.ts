/* Reads the membership and settings that a joiner must match from the running members. */

import { isAdminOptIn, switchOf, TREE_COMMANDS } from '../../../config/admin-server.ts'
import type { Ensemble } from '../../../config/ensemble.ts'
import { loadMember } from '../../../config/files/load.ts'
import { formatEntry } from '../../../config/java/properties.ts'
import type { LiveSetting } from '../../../config/joiner/ambiguous-settings.ts'
import { joinerFinding } from '../../../config/joiner/findings.ts'
import type { Member, Setting } from '../../../config/member.ts'
import { type Release, releaseOf } from '../../../config/release.ts'
import type { FoundTarget, Target } from '../../../ensemble/inventory/target.ts'
import { enableCommand } from '../../../ensemble/member-command.ts'
import { type RunningConfig, runningConfig } from '../../../ensemble/running-config.ts'
import { SHARED_SETTINGS } from '../../../ensemble/shared-settings.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { withLiveHosts } from '../inventory/live-hosts.ts'
import { inventorySource, isReadFailure } from './remote-source.ts'
import type { Source } from './source.ts'

export interface RunningMembers {
  readonly zookeeper: string | null
  /** The committed server, group and weight entries. */
  readonly lines: readonly Setting[]
  /** The settings that must be the same on all members. */
  readonly settings: readonly LiveSetting[]
  readonly target: Target
  readonly findings: readonly Finding[]
  /** A member's files, or else the settings that members report. Throws `server.not-allowed` if there are none. */
  source(): Promise<Source>
}

const SOURCE = 'running members'

export async function runningMembers(live: FoundTarget, signal: AbortSignal): Promise<RunningMembers> {
  const running = await runningConfig(live, signal)
  const { name, members, votersOnly, findings } = running
  // An unknown release is passed on, so that it is rejected instead of replaced with the default.
  const zookeeper = running.newerRelease ?? running.zookeeper
  const { target } = live
  const membership = await withLiveHosts(running, target, signal)
  if (membership === null) {
    throw new ZkopsError('usage', `${name} does not report its members: it is a standalone server or runs 3.4`, {
      hint: `For a standalone server, first run "${enableCommand(target)}". Otherwise pass --from with a member's zoo.cfg, without --ensemble and --connect.`,
    })
  }

  const settings = members.flatMap(({ name: member, settings: memberSettings }) =>
    SHARED_SETTINGS.flatMap((key) =>
      memberSettings.has(key) ? [{ member, key, value: memberSettings.get(key)! }] : [],
    ),
  )
  const warnings: Finding[] = []
  if (votersOnly) {
    const message = 'the observers of the ensemble are unknown'
    warnings.push(joinerFinding('joiner.observers-unknown', 'warning', message, { evidence: {} }))
  }

  return {
    zookeeper,
    lines: entriesOf(membership),
    settings,
    target,
    findings: [...findings, ...warnings],
    async source() {
      const ids = members.flatMap(({ id }) => (id !== null && membership.servers.has(BigInt(id)) ? [id] : []))
      const fileSource = await inventorySource(target, ids, signal)
      if (isReadFailure(fileSource)) return reportedSource(running, zookeeper, settings, fileSource)
      return { ...fileSource, members: fileSource.members.map((member) => ({ ...member, ensemble: membership })) }
    },
  }
}

function entriesOf({ servers, groups, weights }: Ensemble): readonly Setting[] {
  const line = (key: string, value: string): Setting => ({ key, value, file: SOURCE, line: 0 })
  return [
    ...[...servers.values()].map(({ setting }) => line(setting.key, setting.value)),
    ...[...groups].map(([id, ids]) => line(`group.${id}`, ids.join(':'))),
    ...[...weights].map(([id, weight]) => line(`weight.${id}`, String(weight))),
  ]
}

/** Falls back to the settings that the members report. `reason` says why no member's files could be read. */
function reportedSource(
  { name, members }: RunningConfig,
  zookeeper: string | null,
  sharedSettings: readonly LiveSetting[],
  reason: string,
): Source {
  const reportedSettings = members.find(({ settings }) => settings.has('initLimit'))?.settings
  if (reportedSettings === undefined) {
    const problem = `cannot read the settings of ${name}: conf is not whitelisted, and ${reason}`
    throw new ZkopsError('server.not-allowed', problem, { hint: "Pass --from with a copy of a member's zoo.cfg." })
  }

  const release = releaseOf(zookeeper ?? '')
  const needsAdminKey =
    release !== undefined && isAdminOptIn(release) && members.some(({ adminPort }) => adminPort !== null)
  const keys = [...new Set(sharedSettings.map(({ key }) => key))]
  const message = `the files have only the settings that servers report, and no superuser: ${reason}`
  const partialFinding = joinerFinding('joiner.partial', 'warning', message, { evidence: { keys } })
  return {
    members: [memberFrom(reportedSettings, needsAdminKey, release)],
    companions: [],
    mode: undefined,
    findings: [partialFinding],
  }
}

/** Builds a zoo.cfg from the settings that a member reports. */
function memberFrom(
  settings: ReadonlyMap<string, string>,
  enablesAdmin: boolean,
  release: Release | undefined,
): Member {
  const closedCommands = release === undefined || release.minor >= 9 ? TREE_COMMANDS : []
  const directory = (key: string) => settings.get(key)?.replace(/\/version-2\/?$/, '')
  const pairs = [
    ...SHARED_SETTINGS.map((key) => [key, settings.get(key)] as const),
    ['dataDir', directory('dataDir')] as const,
    ['dataLogDir', directory('dataLogDir')] as const,
    // The ensemble cannot add this member unless reconfig is enabled.
    ['reconfigEnabled', 'true'] as const,
    ['admin.enableServer', enablesAdmin ? 'true' : undefined] as const,
    // Servers do not report these keys, whose defaults hand out the tree.
    ...closedCommands.map((command) => [switchOf(command), 'false'] as const),
  ]
  const text = pairs.map(([key, value]) => (value === undefined ? '' : `${formatEntry(key, value)}\n`)).join('')
  return loadMember(SOURCE, Buffer.from(text, 'latin1')).member
}
