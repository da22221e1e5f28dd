/* The servers of a local sandbox, which need no commands. */
import type { SandboxSpec } from '../../sandbox/state.ts'
import { type MemberAction, type Supervisor, UNOBSERVED } from './model.ts'

export function sandboxSupervisor(spec: SandboxSpec, id: number): Supervisor {
  const load = () => import('../../sandbox/ensemble.ts')
  const runs = async (): Promise<boolean> => {
    const { processOf } = await load()
    return processOf(spec, id) !== undefined
  }
  const action = (verb: 'stop' | 'start', run: MemberAction['run']): MemberAction => ({
    verb,
    text: `zkops sandbox ${verb} ${spec.name} ${id}`,
    run,
  })
  return {
    ...UNOBSERVED,
    stop: action('stop', async () => {
      const { stop } = await load()
      return stop(spec, [id])
    }),
    start: action('start', async () => {
      const { startInBackground } = await load()
      return startInBackground(spec, id)
    }),
    sighting: async () => ((await runs()) ? 'runs' : 'absent'),
    state: async () =>
      (await runs())
        ? { kind: 'running' }
        : { kind: 'failed', reason: `Check the log of server ${id} (zkops sandbox logs ${spec.name} ${id}).` },
  }
}
