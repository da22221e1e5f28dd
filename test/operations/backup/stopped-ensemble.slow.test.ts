/* With every member stopped, the first in the inventory may be the one that stopped long before the others. */
import { cpSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { zkopsProcess } from '../../helpers/cli/run.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'

test.each([
  ['a shorter log', (log) => truncateSync(log, Math.min(statSync(log).size, 120))],
  ['a log less', (log) => rmSync(log)],
])('a member with %s is not the source', async (_, makeStale) => {
  const cwd = scratchDirectory()
  const ports = await reservePorts(4)
  const servers = [1, 2].map((id) => {
    cpSync(join(FIXTURES, '3.9.5/ensemble/server.3'), join(cwd, `${id}`), { recursive: true })
    writeFileSync(join(cwd, `${id}/data/myid`), `${id}\n`)
    const paths = { dataDir: join(cwd, `${id}/data`), dataLogDir: join(cwd, `${id}/datalog`) }
    return {
      id,
      host: '127.0.0.1',
      ports: { client: ports[id - 1], admin: ports[id + 1], quorum: 2888 + id, election: 3888 + id },
      ...paths,
    }
  })
  const logs = join(servers[0].dataLogDir, 'version-2')
  makeStale(join(logs, readdirSync(logs).sort().at(-1)))
  writeFileSync(join(cwd, 'zkops.yaml'), JSON.stringify({ ensembles: { prod: { exec: 'sh -c {command}', servers } } }))
  const { exitCode, stdout, stderr } = await zkopsProcess(['backup', 'create', '--repo', 'repo', '--json'], { cwd })
  expect(exitCode, stdout + stderr).toBe(0)
  expect(JSON.parse(stdout).source).toBe(`127.0.0.1:${servers[1].dataDir}`)
})
