import type { Survey } from '../../hosts/survey/model.ts'
import { quoted } from '../../support/shell-words.ts'

/** The server renames files in that directory, so no narrower right is enough. */
export const CONFIG_DIRECTORY_RISK =
  'The server can then replace any file in that directory, so keep JAAS files and key stores in another'

/** The command with which root lets a server store its membership beside its zoo.cfg. Undefined if none is needed or known. */
export function configDirectoryCommand({ configDir, dataDir, user }: Survey): string | undefined {
  const belongsToAnother = user !== undefined && configDir?.owner !== undefined && configDir.owner.uid !== user.uid
  if (!belongsToAnother || configDir.writable.answer !== 'no' || configDir.strayLink !== undefined) return undefined
  const dataOwner = dataDir?.owner
  const name = user.name ?? (dataOwner?.uid === user.uid ? dataOwner.user : undefined)
  return `chown ${quoted(name ?? String(user.uid))} ${quoted(configDir.path)}`
}
