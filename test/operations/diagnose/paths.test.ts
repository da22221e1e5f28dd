/* The paths of a server, as its log shows them. */
import { expect, test } from 'vitest'
import { diagnoseFiles, LAYOUTS, record, recording } from '../../helpers/fixtures/server-logs.ts'

/** A failed start of a server that was given these paths. Without `directory`, the log does not show user.dir. */
function started(config: string, dataDir: string, directory?: string): string {
  return recording('3.9.5', 'log-checksum')
    .zk1!.replace(/(?<=Reading configuration from: ).*/g, config)
    .replace(/(?<= )\/\S*(?=\/version-2)/g, dataDir)
    .replace(/^(.*Server environment:)zookeeper\.version.*/gm, directory ? `$&\n$1user.dir=${directory}` : '$&')
}

// A rotation within the start-up banner separates the configuration from user.dir.
const layouts = Object.keys(LAYOUTS).filter((layout) => !layout.startsWith('rotated'))

test.each(layouts)('relative paths start at the working directory, in the layout %s', async (layout) => {
  const zk1 = started('config/zookeeper.properties', './data', '/opt/my kafka')
  const { servers, findings } = await diagnoseFiles(LAYOUTS[layout]!({ zk1 }))
  const config = '/opt/my kafka/config/zookeeper.properties'
  expect(servers).toMatchObject([{ config, dataDir: '/opt/my kafka/data', dataLogDir: '/opt/my kafka/data' }])
  expect(findings[0]!.next).toBe(`zkops data doctor '${config}' --zookeeper 3.9.5`)
})

test.each([
  ['/etc/my zk/zoo.cfg', '/opt', '/etc/my zk/zoo.cfg'],
  ['/etc/zookeeper/settings', '/opt', '/etc/zookeeper/settings'],
  ['./bin/../conf/zoo.cfg', '/opt', '/opt/bin/../conf/zoo.cfg'],
  ['conf/zoo.cfg', '/', '/conf/zoo.cfg'],
  ['conf/zoo.cfg', undefined, 'conf/zoo.cfg'],
])('the configuration %s with the working directory %s is %s', async (config, directory, expected) => {
  const { servers } = await diagnoseFiles({ 'zk.log': started(config, '/data', directory) })
  expect(servers).toMatchObject([{ config: expected, dataDir: '/data' }])
})

test('a configuration stays relative after a rotation before user.dir, and the next command uses the dataDir', async () => {
  const zk1 = started('config/zookeeper.properties', './data', '/opt/kafka')
  const { servers, findings } = await diagnoseFiles(LAYOUTS['rotated and gzipped']!({ zk1 }))
  expect(servers).toMatchObject([{ config: 'config/zookeeper.properties', dataDir: '/opt/kafka/data' }])
  expect(findings[0]!.next).toBe('zkops data doctor /opt/kafka/data --zookeeper 3.9.5')
})

test('a start without myid leads to the guide, and to no command with a relative path', async () => {
  const log =
    record(0, '', 'INFO', 'Reading configuration from: config/zookeeper.properties') +
    record(
      0,
      '',
      'ERROR',
      'Invalid config, exiting abnormally',
      'java.lang.IllegalArgumentException: myid file is missing',
    )
  expect((await diagnoseFiles({ 'zk.log': log })).findings[0]).toMatchObject({
    remedy: expect.stringContaining('zkops help replace-a-dead-disk'),
    next: 'zkops explain data.config',
  })
})
