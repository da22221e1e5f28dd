import { expect, test } from 'vitest'
import { inventoryEnsemble } from '../../../src/config/inventory/inventory.ts'
import { memberActions } from '../../../src/ensemble/member-actions.ts'
import { serviceOf } from '../../../src/hosts/supervisor/model.ts'
import { startOthersCommand } from '../../../src/hosts/supervisor/systemctl.ts'
import { leavesToHost, sudoQuestion, withStopAndStart, writtenUnit } from '../../../src/hosts/supervisor/written.ts'

function serverOf(fields: object) {
  return inventoryEnsemble('prod', { servers: [{ id: 1, host: 'zk1' }], exec: 'ssh {host}', ...fields }).servers[0]
}

function derived(fields: object): readonly string[] | undefined {
  const { stop, start } = withStopAndStart(serverOf(fields), false)
  return stop && start ? [stop, start].map(({ where, command }) => `${where}: ${command}`) : undefined
}

test.each([
  'sudo -n systemctl VERB zookeeper',
  '/bin/systemctl --user VERB zookeeper@{id}.service',
  "ssh {host} 'sudo service zookeeper VERB'",
  '/etc/init.d/zookeeper VERB',
  'sudo -u zookeeper /opt/restart/bin/zkServer.sh --config /etc/zookeeper VERB',
  'bin/zkServer.sh VERB {config}',
  'docker --context eu VERB zk{id}',
  'podman container VERB zk',
  'docker compose -f stack.yaml VERB zk{id}',
])('derives stop and start from "%s"', (command) => {
  const expected = ['stop', 'start'].map((verb) => `member: ${command.replace('VERB', verb)}`)
  expect(derived({ restart: command.replace('VERB', 'restart') })).toEqual(expected)
})

test.each([
  'drain && systemctl restart zookeeper',
  'systemctl restart zookeeper kafka',
  'systemctl --no-block restart zookeeper',
  'systemctl try-restart zookeeper',
  'docker compose restart',
  'docker compose restart -t 30',
  'docker compose up -d --force-recreate zk',
  'my-service zookeeper restart',
  'kubectl rollout restart sts/zk',
  'docker exec zk{id} zkServer.sh restart',
])('derives nothing from "%s"', (restart) => expect(derived({ restart })).toBeUndefined())

test.each([
  [{ restart: 'systemctl restart zk', stop: 'halt-zk' }, ['member: halt-zk', 'member: systemctl start zk']],
  [{ restart: { here: 'docker restart -t 60 zk' } }, ['here: docker stop -t 60 zk', 'here: docker start zk']],
  [{}, undefined],
])('%j gives %j', (fields, expected) => expect(derived(fields)).toEqual(expected))

test.each([
  [
    { exec: 'ssh {host} docker exec zk sh -c {command}', restart: 'zkServer.sh restart' },
    ['ssh zk1 docker stop zk', 'ssh zk1 docker start zk'],
  ],
  [{ exec: 'docker exec zk{id}', restart: 'zkServer.sh restart' }, ['docker stop zk1', 'docker start zk1']],
  [
    { exec: 'docker compose exec -T zk', restart: { here: 'docker compose up -d --force-recreate zk' } },
    ['docker compose stop zk', 'docker compose start zk'],
  ],
  [{ exec: 'docker exec zk{id}', restart: { here: 'nomad alloc restart zk' } }, undefined],
  [{ exec: 'kubectl exec {pod}', restart: 'zkServer.sh restart' }, undefined],
])('the engine completes %j with %j', async (fields, expected) => {
  const member = { id: 1, host: 'zk1', clientPort: 2181, dataDir: null, dataLogDir: null }
  const target = { ensemble: 'prod', servers: [serverOf(fields)] }
  const actions = await memberActions({ target, members: [member], exec: undefined, timeoutMs: 1000 })
  await actions.observe([member], new AbortController().signal)
  const service = serviceOf(actions.supervisor(member))
  expect(service && [service.stop.text, service.start.text]).toEqual(expected)
})

test.each([
  [{}, true],
  [{ stop: 'systemctl stop zk' }, true],
  [{ restart: 'pcs resource restart zk' }, false],
  [{ start: 'monit start zk' }, false],
])('with %j, the host supplies the other commands: %s', (fields, expected) => {
  expect(leavesToHost(serverOf(fields))).toBe(expected)
})

test.each([
  [{ restart: 'sudo systemctl restart zk@{id}' }, 'zk@1.service'],
  [{ start: 'systemctl start zk.service', restart: 'reboot' }, 'zk.service'],
  [{ restart: 'systemctl --user restart zk' }, undefined],
  [{ restart: { here: 'ssh {host} systemctl restart zk' } }, undefined],
  [{ restart: 'systemctl restart zk-{zone}' }, undefined],
])('%j starts the unit %s', (fields, expected) => expect(writtenUnit(serverOf(fields), 1)).toBe(expected))

test.each([
  ['sudo systemctl start zk', 'sudo -n -l systemctl start zk'],
  ['sudo -n -u zk /opt/zk/bin/zkServer.sh start', 'sudo -n -l -n -u zk /opt/zk/bin/zkServer.sh start'],
  ['sudo systemctl start zk && touch /started', undefined],
  ['sudo -i systemctl start zk', undefined],
  ['systemctl start zk', undefined],
])('sudo is asked about "%s" with %s', (command, expected) => {
  expect(sudoQuestion({ command, where: 'member' })?.command).toBe(expected)
})

test.each([
  ['sudo -n systemctl start zk', 'sudo -n systemctl start --no-block kafka.service'],
  ['sudo systemctl restart "zk"', 'sudo systemctl start --no-block kafka.service'],
  ['wipe-cache; systemctl start zk', undefined],
  ['service zk start', undefined],
])('after "%s", a broker is started with %s', (command, expected) => {
  expect(startOthersCommand(command, ['kafka.service'])).toBe(expected)
})
