/*
 * Installs the files with a member's JVM flags. The `after` side of a draft applies the change, and the `before` side
 * undoes it.
 */

import type { RollMember } from '../../../change/restart/view.ts'
import { readText } from '../../../hosts/launcher/read-text.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { call, quoted } from '../../../support/shell-words.ts'
import { configOf } from '../drafts/member-config.ts'
import { hostOf } from '../members/host-access.ts'
import type { RollEnv } from '../work.ts'
import { routeOf } from './draft.ts'
import type { FlagDraft } from './saved.ts'

export const isUnitFile = (path: string): boolean => path.startsWith('/etc/systemd/')

/**
 * Writes the files of one side of the draft, and reloads the systemd unit if there is one. Files that are already as
 * planned are skipped, so the call can be repeated. Throws `stopped.*` and `refused.executor`.
 */
export async function installFlags(
  member: RollMember,
  draft: FlagDraft,
  side: 'before' | 'after',
  env: RollEnv,
): Promise<void> {
  const run = (action: string, script: string, input?: Uint8Array): Promise<unknown> =>
    hostOf(member, env).change(`${action} of ${member.name}`, script, input)
  const { files } = draft[side]
  // A text of null stands for a file that does not exist, both in the draft and on the member.
  for (const [path, text] of Object.entries(files)) {
    const currentText = await readText(routeOf(member, env), path, env.signal)
    if (currentText === text) continue
    if (currentText !== draft.before.files[path] && currentText !== draft.after.files[path]) {
      const hint = 'Run the command again, which plans from the present file.'
      throw new ZkopsError('stopped.not-as-planned', `${path} of ${member.name} was edited after the plan was made`, {
        hint,
      })
    }
    if (text === null) {
      await run(`remove ${path}`, removeScript(path))
      continue
    }
    const bytes = Buffer.from(text, 'latin1')
    const attributes = currentText === null ? newAttributes(path, (await configOf(member, env)).file) : '"" ""'
    await run(`replace ${path}`, `${call('write_file', path)} ${attributes} ${bytes.length}`, bytes)
  }

  if (draft.unit === undefined) return
  // The plan is based on the unit's files on disk. Even if none of them was written here, systemd has to load any
  // earlier edit that is still pending.
  const reloadIfEdited = `[ "$(systemctl show -p NeedDaemonReload ${quoted(draft.unit)})" != NeedDaemonReload=yes ] || systemctl daemon-reload || :`
  await run(`load ${draft.unit}`, Object.keys(files).some(isUnitFile) ? 'systemctl daemon-reload' : reloadIfEdited)
}

/** Removes the file, and also the directory of a systemd drop-in if that is then empty. */
const removeScript = (path: string): string =>
  `file=${quoted(path)}; remove_file "$file" && case $file in /etc/systemd/*.d/*) rmdir -- "\${file%/*}" 2>/dev/null || : ;; esac`

/**
 * The owner and the mode of a new file, as shell words. A unit file is world-readable. Any other file gets the owner and
 * the readers of zoo.cfg, and only its owner may write it, because the launcher runs it.
 */
function newAttributes(path: string, config: string): string {
  if (isUnitFile(path)) return '"" 644'
  const ofConfig = (format: string): string => `$(${call('stat', '-L', '-c', format, '--', config)})`
  return `"${ofConfig('%u:%g')}" "$(printf %o $((0${ofConfig('%a')} & 0755)))"`
}
