/* systemd and the list of this machine's services are mocks. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runningServerRefusal } from '../../../src/change/files/guard.ts'
import * as tools from '../../../src/datadir/access/tool-output.ts'
import * as local from '../../../src/datadir/installation/local.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { replaceExports } from '../../helpers/runner/replace-exports.ts'

const unit = { name: 'zk.service', config: '', isDedicated: true, shown: '' }
replaceExports(local, { localInstallations: () => ({ servers: [], services: [unit] }) })
replaceExports(tools, { toolOutput: () => unit.shown.replaceAll(' ', '\n') })

function refusalFor(shown: string, directory: string, isDedicated = true) {
  const root = scratchDirectory()
  for (const name of ['data', 'logs', 'copy']) mkdirSync(join(root, name, 'version-2'), { recursive: true })
  Object.assign(unit, { config: join(root, 'zoo.cfg'), shown, isDedicated })
  writeFileSync(unit.config, `dataDir=${root}/data\ndataLogDir=${root}/logs\nclientPort=9\n`)
  return runningServerRefusal(directory, [join(root, directory, 'version-2')])
}

const WAITING = 'ActiveState=activating SubState=auto-restart Job='
const RUNNING = 'ActiveState=active SubState=running Job='

test.each([
  ['waits to restart', WAITING],
  ['cleans up after a crash', 'ActiveState=deactivating SubState=stop-post Job='],
  ['waits for its dependencies', 'ActiveState=inactive SubState=dead Job=42'],
  ['runs its launcher', RUNNING],
])('a change is refused while the unit %s', async (_, shown) => {
  for (const directory of ['data', 'logs']) {
    const why = expect.stringContaining('systemctl stop zk.service')
    expect(await refusalFor(shown, directory)).toMatchObject({ code: 'refused.running-server', why })
  }
})

test.each([
  ['is stopped', 'ActiveState=inactive SubState=dead Job=', 'data', true],
  ['has given up', 'ActiveState=failed SubState=failed Job=', 'data', true],
  ['is an init script whose server has died', 'ActiveState=active SubState=exited Job=', 'data', true],
  ['only runs its other program', RUNNING, 'data', false],
  ['has other directories', WAITING, 'copy', true],
])('a change is allowed if the unit %s', async (_, shown, directory, isDedicated) => {
  expect(await refusalFor(shown, directory, isDedicated)).toBeUndefined()
})
