/* Lints a dynamic configuration file that is passed without its zoo.cfg. */
import { basename } from 'node:path'
import type { Finding } from '../../support/finding.ts'
import { parseProperties } from '../java/properties.ts'
import type { LoadedMember } from './load.ts'

const DYNAMIC_PATH = '/membership'
const PLACEHOLDER_CONFIG = parseProperties(
  Buffer.from(`dataDir=/data\ninitLimit=10\nsyncLimit=5\nstandaloneEnabled=false\ndynamicConfigFile=${DYNAMIC_PATH}\n`),
)
const MEMBERSHIP_CODES =
  /^config\.(rejected|duplicate-key|id-range|wildcard-host|shared-port|\w+-voters?|blocking-group)$/

export function isDynamicFile({ member }: LoadedMember): boolean {
  const keys = [...member.settings.keys()]
  if (basename(member.file) === 'zoo.cfg' || !keys.some((key) => key.startsWith('server.'))) return false
  return keys.every((key) => /^(server\.|group\.|weight\.|version$)/.test(key))
}

/** Presents the file to the server's parser as the dynamic file of a minimal configuration. */
export function asDynamicFile(loaded: LoadedMember): LoadedMember {
  const { file, properties } = loaded.member
  const files = new Map([
    [file, PLACEHOLDER_CONFIG],
    [DYNAMIC_PATH, properties],
  ])
  const message = 'this is a dynamic configuration file: only the membership was checked'
  return {
    ...loaded,
    view: { ...loaded.view, properties: (path) => files.get(path) ?? 'missing', myid: () => ({ line: '1' }) },
    findings: [{ code: 'config.dynamic-file', severity: 'info', level: 'INFO', message, file }],
  }
}

/** Whether a finding applies regardless of the static configuration. */
export function isMembershipFinding({ code }: Finding): boolean {
  return MEMBERSHIP_CODES.test(code)
}
