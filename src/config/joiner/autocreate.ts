/* Sets db.autocreate=false for a new member, which keeps it from voting until it has data. */

import { flagAssignment, flagFileName } from '../jvm-env.ts'
import { keySpec } from '../keys/table.ts'
import { isSince } from '../release.ts'
import type { JoinerFile, JoinerInputs } from './inputs.ts'

const LINE_FEED = 0x0a
const AUTOCREATE = 'zookeeper.db.autocreate'

/** Whether the release has db.autocreate, and the copied JVM flags do not already set it to false. */
export function needsAutocreateOff({ base, release }: JoinerInputs): boolean {
  return base.flags.get(AUTOCREATE)?.value !== 'false' && isSince(release, keySpec('db.autocreate')!.since)
}

/** Copies the launcher and logging files, and appends the db.autocreate=false flag to one of them if it is needed. */
export function buildCompanionFiles(inputs: JoinerInputs): readonly JoinerFile[] {
  const { base, companions, hasOtherLauncher } = inputs
  if (hasOtherLauncher || !needsAutocreateOff(inputs)) return companions
  const name = flagFileName(base.jvm)
  const oldBytes = companions.find((file) => file.name === name)?.bytes ?? new Uint8Array()
  const separator = oldBytes.length === 0 || oldBytes.at(-1) === LINE_FEED ? '' : '\n'
  const assignment = flagAssignment(base.jvm, `-D${AUTOCREATE}=false`)
  const addedText = `${separator}# Keep this server from voting until it has data.\n${assignment}\n`
  const flagFile = { name, bytes: Buffer.concat([oldBytes, Buffer.from(addedText)]) }
  return [flagFile, ...companions.filter((file) => file.name !== name)]
}
