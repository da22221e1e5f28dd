/* A copy that lacks one of the server's directories says nothing about that server. */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const MEMBER = join(FIXTURES, '3.9.5/ensemble/server.1')
const ZOO_CFG = `tickTime=2000
initLimit=10
syncLimit=5
dataDir=/var/lib/zk-original
dataLogDir=/ssd/zk-original
clientPort=2181
server.1=127.0.0.1:2888:3888 # rack A
server.2=127.0.0.2:2888:3888
server.3=127.0.0.3:2888:3888
`

test('the rejected zoo.cfg is the cause, and the logs are read once they are passed', { tags: ['slow'] }, async () => {
  const copy = join(scratchDirectory(), 'copy')
  cpSync(join(MEMBER, 'data'), join(copy, 'data'), { recursive: true })
  mkdirSync(join(copy, 'conf'))
  writeFileSync(join(copy, 'conf/zoo.cfg'), ZOO_CFG)

  const { stdout } = await zkopsInProcess(['diagnose', copy])
  expect(stdout).toMatch(/Likely cause\nerror config\.rejected/)
  expect(stdout).toContain("Pass the server's dataLogDir as another argument")
  expect(stdout).not.toMatch(/need a repair|two voters|data\.no-logs|myid/)

  const complete = await zkopsInProcess(['diagnose', copy, join(MEMBER, 'datalog')])
  expect(complete.stdout).not.toContain('dataLogDir')
})
