/*
 * Installs a server from its staged files, or clears its host for another installation. In the scripts, `$data` is
 * dataDir, `$logs` is dataLogDir, and `$undo` is the directory of the undo bundles.
 */

import { call } from '../../support/shell-words.ts'
import { bundleId } from '../files/undo-bundle.ts'
import { runOnHost } from '../member/host.ts'
import { runSwap, type Site } from './site.ts'
import { STAGE } from './stage.ts'

/** Shell commands that run in the stage, around install.sh. The default, `:`, does nothing. */
interface InstallerHooks {
  readonly before?: string | undefined
  readonly after?: string | undefined
}

/** Runs the staged install.sh, unless an earlier run has completed it. Without `unit`, systemd is left alone. */
export async function runInstaller(
  site: Site,
  unit: string | null,
  { before = ':', after = ':' }: InstallerHooks,
  signal: AbortSignal,
): Promise<void> {
  const lines = [
    `[ -d ${STAGE} ] || exit 0; enter_stage`,
    before,
    ...(unit === null ? ['sh ./install.sh --no-unit'] : ['sh ./install.sh', ...enableLines(unit)]),
    after,
    'cd /; remove_stage; remove_if_empty "$undo"',
  ]
  await runOnHost(site, { lines }, signal)
}

function enableLines(unit: string): readonly string[] {
  const failure = call('fail', 1, `${unit} would not start at boot, although "systemctl enable" reported no error`)
  return [
    // An earlier attempt may have reached the unit's limit of starts.
    `${call('systemctl', 'reset-failed', unit)} 2>/dev/null || :`,
    call('systemctl', 'enable', unit),
    `${call('systemctl', 'is-enabled', '--quiet', unit)} || ${failure}`,
  ]
}

/** Moves the data of a stopped server that is no member into an undo bundle, so that its host can be installed again. */
export async function clearSite(site: Site, kind: string, signal: AbortSignal): Promise<void> {
  const lines = [
    'remove_stage; remove_if_empty "$undo"',
    'make_store() { [ -d "$1/version-2" ] || set_directory "$1/version-2" "$(server_owner)" 750; }',
    '[ -z "$(ls -A "$data/version-2"; ls -A "$logs/version-2")" ] || { on_disks make_store; set_aside; }',
    '[ ! -e "$data/myid" ] || (enter_file "$data/myid" && as_holder rm -f "$path")',
  ]
  await runSwap(site, bundleId(kind), lines, signal)
}
