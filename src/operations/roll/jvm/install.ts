/* Installs the files with a member's JVM flags, and compares its new process with them. */
import { surveyOf } from '../../../change/restart/failed-start.ts'
import type { RollMember } from '../../../change/restart/view.ts'
import { nameList } from '../../../ensemble/network/model.ts'
import type { Check } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { groupBy } from '../../../support/group.ts'
import { SETUP_GAPS } from '../../../support/setup-gaps.ts'
import { quoted } from '../../../support/shell-words.ts'
import { configOf, hostOf, replaceScript } from '../member-config.ts'
import type { RollEnv } from '../work.ts'
import { readText } from './caller.ts'
import { routeOf } from './draft.ts'
import { flagText, isEmpty, unmetFlags, valuesIn, type WantedFlags } from './flags.ts'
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
  const run = async (action: string, script: string, input?: Uint8Array): Promise<void> => {
    const { exitCode, problem } = await hostOf(member, env).run(script, input)
    if (exitCode !== 0) throw new ZkopsError('stopped.command', `cannot ${action} of ${member.name}: ${problem}`)
  }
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
    const permissionsSetup =
      currentText === null ? permissionsScript(path, (await configOf(member, env)).file) : undefined
    await run(`replace ${path}`, replaceScript(path, bytes, permissionsSetup), bytes)
  }

  if (draft.unit === undefined) return
  // The plan is based on the unit's files on disk. Even if none of them was written here, systemd has to load any
  // earlier edit that is still pending.
  const reloadIfEdited = `[ "$(systemctl show -p NeedDaemonReload ${quoted(draft.unit)})" != NeedDaemonReload=yes ] || systemctl daemon-reload || :`
  await run(`load ${draft.unit}`, Object.keys(files).some(isUnitFile) ? 'systemctl daemon-reload' : reloadIfEdited)
}

/** Removes the file, and also the directory of a systemd drop-in if that is then empty. */
const removeScript = (path: string): string =>
  `file=${quoted(path)}; rm -f -- "$file" && case $file in /etc/systemd/*.d/*) rmdir -- "\${file%/*}" 2>/dev/null || : ;; esac`

/**
 * Sets the permissions of "$new", the temporary file of `replaceScript`. A unit file is world-readable. Any other file
 * gets the owner and the readers of zoo.cfg, and only its owner may write it, because the launcher runs it.
 */
function permissionsScript(path: string, config: string): string {
  if (isUnitFile(path)) return 'chmod 644 "$new"'
  return `cp -p -- ${quoted(config)} "$new"; chmod go-w "$new"`
}

interface FlagComparison {
  /** How the process differs from the wanted flags, if it does. */
  readonly problem: string | undefined
  /** The flags in the environment of the process could be read too. */
  readonly isComplete: boolean
}

function flagList(flags: WantedFlags): string {
  return Object.entries(flags)
    .map(([name, flag]) => flagText(name, flag))
    .join(' and ')
}

/** Undefined if the member's process cannot be seen. */
async function compareProcess(
  member: RollMember,
  wanted: WantedFlags,
  env: RollEnv,
): Promise<FlagComparison | undefined> {
  const survey = await surveyOf(member, env)
  if (survey?.process === undefined) return undefined
  const unmet = unmetFlags(wanted, survey.flags)
  const isComplete = survey.flagsComplete
  if (isEmpty(unmet)) return { problem: undefined, isComplete }
  const problem = `it runs with ${flagList(valuesIn(survey.flags, unmet))} instead of ${flagList(unmet)}`
  return { problem, isComplete }
}

export async function flagProblem(member: RollMember, { after }: FlagDraft, env: RollEnv): Promise<string | undefined> {
  return (await compareProcess(member, after.flags, env))?.problem
}

/** Compares each drafted member's process with its new flags. Members with the same result share one check. */
export async function flagChecks(
  members: readonly RollMember[],
  drafts: readonly FlagDraft[],
  env: RollEnv,
): Promise<readonly Check[]> {
  const results = await Promise.all(
    members.flatMap((member) =>
      drafts.filter(({ id }) => id === member.id).map((draft) => flagCheck(member, draft, env)),
    ),
  )
  return [...groupBy(results, ({ ok, detail }) => `${ok} ${detail}`).values()].map((group) => {
    const { ok, detail } = group[0]!
    return { check: 'JVM flags', ok, detail: `${nameList(group.map(({ id }) => String(id)))}: ${detail}` }
  })
}

async function flagCheck(member: RollMember, { id, after }: FlagDraft, env: RollEnv) {
  const comparison = await compareProcess(member, after.flags, env)
  if (comparison === undefined) return { id, ok: null, detail: SETUP_GAPS.noProcess }
  if (comparison.problem !== undefined) return { id, ok: false, detail: comparison.problem }
  const detail = `the process has ${flagList(after.flags)}`
  return comparison.isComplete
    ? { id, ok: true, detail }
    : { id, ok: null, detail: `${detail}, but ${SETUP_GAPS.noEnvironment}` }
}
