/* Installs another release for a sandbox, and starts its servers with it. */

import { actionMember, type RollMember } from '../../../change/restart/view.ts'
import type { Release } from '../../../config/release.ts'
import type { MemberAction } from '../../../ensemble/member-actions.ts'
import type { Installation } from '../../../sandbox/locate.ts'
import { resolveRelease } from '../../../sandbox/releases.ts'
import type { SandboxSpec } from '../../../sandbox/state.ts'
import type { Progress } from '../../../support/progress.ts'
import type { RollEnv } from '../work.ts'

/** Installs the release for a sandbox once. A resumed roll skips `begin`, so each step also ensures the installation. */
export function sandboxPhase(sandbox: SandboxSpec, release: Release, progress: Progress, env: RollEnv) {
  let installation: Promise<Installation> | undefined
  const install = async () => {
    installation ??= installRelease(release, progress, env.signal)
    await installation
  }

  return {
    before: install,
    actions: (member: RollMember) => sandboxActions(member, sandbox, release, () => installation!, env),
  }
}

export async function installRelease(to: Release, progress: Progress, signal: AbortSignal): Promise<Installation> {
  const { locate } = await import('../../../sandbox/locate.ts')
  return locate({ version: to.name, progress, signal })
}

export function sandboxActions(
  member: RollMember,
  { name }: SandboxSpec,
  to: Release,
  installation: () => Promise<Installation>,
  { actions }: RollEnv,
): readonly MemberAction[] {
  const { id } = member
  const version = resolveRelease(to.name)
  const start = async () => {
    const [{ upgradeServer }, { startInBackground: begin }] = await Promise.all([
      import('../../../sandbox/state.ts'),
      import('../../../sandbox/ensemble.ts'),
    ])
    const { location, classPath } = await installation()
    begin(await upgradeServer(name, id, { zookeeper: version, location, classPath }), id)
  }
  const text = `zkops sandbox start ${name} ${id} --zookeeper ${version}`
  return [actions.supervisor(actionMember(member)).stop!, { verb: 'start', text, run: start }]
}
