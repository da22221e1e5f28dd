/* The JVM settings that a written tree needs, in the plans and files of the commands that write one. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { BASE, type NodeOptions, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import { create } from '../../helpers/commands/backup.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const TTL = { ephemeralOwner: BigInt.asIntN(64, 0xff00_0000_0000_1000n) }
const LARGE = { data: Buffer.alloc(1_500_000) }
const FLAGS = '-Dzookeeper.extendedTypesEnabled=true -Djute.maxbuffer=2097152'

async function written(command: string, nodes: readonly NodeOptions[], launcher?: string) {
  const root = scratchDirectory()
  const [data, output, config] = [join(root, 'data'), join(root, 'out'), join(root, 'conf/zoo.cfg')]
  for (const folder of ['data/version-2', 'conf']) mkdirSync(join(root, folder), { recursive: true })
  writeFileSync(join(data, 'version-2/snapshot.1'), snapshot([...BASE, ...nodes.map((one, i) => node(`/${i}`, one))]))
  writeFileSync(
    config,
    'tickTime=2000\ninitLimit=10\nsyncLimit=5\nclientPort=2181\ndataDir=/data\nextendedTypesEnabled=false\n',
  )
  if (launcher !== undefined) writeFileSync(join(root, 'conf/java.env'), launcher)
  const source = [data, '--log-dir', data]
  const members = ['--from', config, '--zookeeper', '3.9', '--server', '1=a', '2=b', '3=c']
  if (command === 'backup restore') await create(join(root, 'repo'), ...source)
  const args = {
    'snapshot build': source,
    'backup restore': ['--repo', join(root, 'repo'), ...members],
    'recover apply': [...source, '--accept-loss', '--confirm', output, ...members],
  }[command]!
  const { stdout } = await zkopsInProcess([...command.split(' '), '--output', output, '--execute', '--json', ...args])
  const { plan, verified } = JSON.parse(stdout)
  const loads = verified?.find(({ check }: { check: string }) => check === 'loads')?.detail ?? stdout
  return { notes: String(plan?.notes), loads, folder: join(output, command === 'snapshot build' ? '' : '2') }
}

test.each(['snapshot build', 'backup restore', 'recover apply'])(
  '%s names and writes the settings',
  async (command) => {
    const { notes, loads, folder } = await written(command, [TTL, LARGE])
    expect(loads).toBe(`a server loads it unchanged only with ${FLAGS}`)
    for (const flag of FLAGS.split(' ')) expect(notes).toContain(flag)
    expect(readFileSync(join(folder, 'java.env'), 'utf8')).toContain(FLAGS)
    if (command !== 'snapshot build')
      expect(readFileSync(join(folder, 'zoo.cfg'), 'utf8')).toContain('extendedTypesEnabled=true')
  },
)

test('an ordinary tree needs none, and a larger limit of the members is kept', async () => {
  const { loads, folder } = await written('snapshot build', [{}])
  expect([loads, existsSync(join(folder, 'java.env'))]).toEqual(['a server with default settings loads it', false])
  const kept = await written('backup restore', [LARGE], 'SERVER_JVMFLAGS="-Djute.maxbuffer=9000000"\n')
  expect(readFileSync(join(kept.folder, 'java.env'), 'utf8').match(/jute.maxbuffer=\d+/g)).toEqual([
    'jute.maxbuffer=9000000',
  ])
})
