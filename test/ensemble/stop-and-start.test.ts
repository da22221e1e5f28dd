import { expect, test } from 'vitest'
import { inventoryEnsemble } from '../../src/config/inventory/inventory.ts'
import { stopAndStartCommands } from '../../src/ensemble/stop-and-start.ts'

function derived(fields: object): readonly string[] | undefined {
  const [server] = inventoryEnsemble('prod', {
    servers: [{ id: 1, host: 'zk1' }],
    exec: 'ssh {host}',
    ...fields,
  }).servers
  const commands = stopAndStartCommands(server!)
  return commands && [commands.stop, commands.start].map(({ where, command }) => `${where}: ${command}`)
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
  [
    { exec: 'ssh {host} docker exec zk sh -c {command}' },
    ['here: ssh zk1 docker stop zk', 'here: ssh zk1 docker start zk'],
  ],
  [{ exec: 'docker exec zk{id}', restart: 'zkServer.sh restart' }, ['here: docker stop zk1', 'here: docker start zk1']],
  [
    { exec: 'docker compose exec -T zk', restart: { here: 'docker compose up -d --force-recreate zk' } },
    ['here: docker compose stop zk', 'here: docker compose start zk'],
  ],
  [{ exec: 'docker exec zk{id}', restart: { here: 'nomad alloc restart zk' } }, undefined],
  [{ exec: 'kubectl exec {pod}', restart: 'zkServer.sh restart' }, undefined],
  [{}, undefined],
])('%j gives %j', (fields, expected) => expect(derived(fields)).toEqual(expected))
