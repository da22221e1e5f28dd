/*
 * What a new server's service can be copied from: a peer, which is a member whose host was inspected, or only the text
 * of a member's unit. With --zookeeper-home, neither is used.
 */

import { joinerFinding } from '../../../config/joiner/findings.ts'
import type { CopiedText } from '../../../config/joiner/host-findings.ts'
import type { Finding } from '../../../support/finding.ts'
import { DEFAULT_HOME } from '../generate/service.ts'
import type { Peer } from './peer.ts'
import type { Source } from './source.ts'

/** A unit of which only the text is known. */
export interface MemberUnit {
  readonly text: string
  /** The path of the member's zoo.cfg on its own host. */
  readonly config: string
}

export interface ServiceInputs {
  readonly source: Source
  /** If set, the unit comes from the template even if a member has one. */
  readonly zookeeperHome: string | undefined
  /** The source is the installation that the files replace. */
  readonly hasOwnSettings?: boolean
}

/** The member whose installation is copied. */
export function peerOf({ source, zookeeperHome }: ServiceInputs): Peer | undefined {
  return zookeeperHome === undefined ? source.peer : undefined
}

/** The files that a new server gets from the member, besides zoo.cfg. */
export function copiedTexts(inputs: ServiceInputs): readonly CopiedText[] {
  const companions = inputs.source.companions.map(({ name, bytes }) => ({ path: name, text: `${Buffer.from(bytes)}` }))
  return [...companions, ...(peerOf(inputs)?.files ?? [])]
}

export const privateFileOf = ({ source }: ServiceInputs): string | undefined =>
  source.companions.find(({ isPrivate }) => isPrivate)?.name

export const hasInitScript = ({ files }: Peer): boolean => files.some(({ role }) => role === 'init-script')

/** Where the unit expects ZooKeeper, as part of an instruction. */
export function homeText(inputs: ServiceInputs): string {
  const copiesService = peerOf(inputs) !== undefined || copiedUnit(inputs) !== undefined
  if (copiesService) return 'at the same path as on the members'
  if (inputs.zookeeperHome !== undefined) return `in ${inputs.zookeeperHome}`
  return `in ${inputs.source.home ?? DEFAULT_HOME} (or pass --zookeeper-home)`
}

/** Reports the files that the service reads, and that are not copied. */
export function serviceFindings(inputs: ServiceInputs): readonly Finding[] {
  const paths =
    peerOf(inputs)?.privateFiles ??
    directives(copiedUnit(inputs), 'EnvironmentFile').map((path) => path.replace(/^-/, ''))
  if (paths.length === 0) return []
  const files = paths.map((value) => ({ key: 'EnvironmentFile', value }))
  const message = `the new member needs the environment files of the unit: ${paths.join(', ')}`
  return [joinerFinding('joiner.own-files', 'info', message, { evidence: { files } })]
}

/** A unit that systemd generated from an init script is of no use without that script. */
export function copiedUnit({ source: { unit: memberUnit }, zookeeperHome }: ServiceInputs): MemberUnit | undefined {
  const text = memberUnit?.text ?? ''
  const isSelfContained = /^ExecStart=./m.test(text) && !/^SourcePath=/m.test(text)
  return zookeeperHome === undefined && isSelfContained ? memberUnit : undefined
}

/** The non-empty values of a directive, in the order of the unit. */
export function directives(unit: MemberUnit | undefined, key: string): readonly string[] {
  return [...(unit?.text.matchAll(new RegExp(`^${key}=(.*)$`, 'gm')) ?? [])]
    .map(([, value]) => value!.trim())
    .filter(Boolean)
}
