/* Repeats the recorder in Linux namespaces, for applications that listen on every address or store this machine's names. */
import { spawnSync } from 'node:child_process'
import { installRelease } from '../../src/sandbox/install.ts'
import { noProgress } from '../../src/support/progress.ts'

/** The driver's directory. Dubbo stores the location of its classes in the tree. */
export const NEUTRAL_DIRECTORY = '/mnt/application'

export const IS_ISOLATED = process.env.ZKOPS_FIXTURES_ISOLATED === '1'

const SETUP = `ip link set lo up && hostname localhost && mount -t tmpfs none /mnt && mkdir ${NEUTRAL_DIRECTORY} && exec "$@"`

/** There is only loopback inside, so the application must already be installed. */
export async function recordIsolated(name: string, zookeeper: string): Promise<void> {
  await installRelease(zookeeper, { progress: noProgress })
  const recorder = [process.execPath, ...process.execArgv, process.argv[1]!, name]
  const namespaces = ['--map-root-user', '--net', '--uts', '--mount', '--pid', '--kill-child', '--mount-proc']
  const { status, error } = spawnSync('unshare', [...namespaces, 'sh', '-c', SETUP, 'sh', ...recorder], {
    stdio: ['ignore', 'ignore', 'inherit'],
    env: { ...process.env, ZKOPS_FIXTURES_ISOLATED: '1' },
  })
  if (status !== 0) throw new Error(`cannot record ${name} in namespaces of its own`, { cause: error })
}
