import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { run } from '../cli/run.ts'
import { PACKAGE } from './network.ts'

export interface InstalledPackage extends Disposable {
  readonly directory: string
}

/** Packs the zkops under test, and installs the tarball as the README says. */
export async function installTarball(): Promise<InstalledPackage> {
  const prefix = mkdtempSync(join(tmpdir(), 'zkops-tarball-'))
  const remove = (): void => rmSync(prefix, { recursive: true })
  const script = `npm pack --ignore-scripts --silent --pack-destination "$0" &&
    npm install -g --ignore-scripts --prefix "$0" --prefer-offline --no-audit "$0"/zkops-*.tgz`
  const { exitCode, stderr } = await run('sh', ['-c', script, prefix], { cwd: PACKAGE })
  if (exitCode !== 0) {
    remove()
    throw new Error(`cannot install the tarball: ${stderr}`)
  }
  return { directory: join(prefix, 'lib/node_modules/zkops'), [Symbol.dispose]: remove }
}
