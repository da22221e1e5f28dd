import { expect, test } from 'vitest'
import { refuseLiteralSecret } from '../../../src/net/remote/written-secret.ts'

test.each([
  'restart-zk --password hunter2 {id}',
  "restart-zk --password='hunter2'",
  'ADMIN_PASSWORD=hunter2 restart-zk',
  'DB_PASS="hunter2" restart-zk',
  'restart-zk --api-key hunter2',
  'sshpass -p hunter2 ssh zk1 systemctl restart zookeeper',
  "sshpass -v -p'hunter2' ssh zk1",
  'SSHPASS=hunter2 sshpass -e ssh zk1',
  'curl -X POST https://ops:hunter2@deploy/restart/1',
  'curl -s -u ops:hunter2 https://deploy/restart/1',
  "curl -H 'Authorization: Bearer hunter2' https://deploy/restart/1",
  `ssh zk1 'restart-zk --token '\\''hunter2'\\'''`,
])('%s is refused without repeating the secret', (command) => {
  expect(() => refuseLiteralSecret(command)).toThrow(
    expect.objectContaining({ code: 'usage', message: expect.not.stringContaining('hunter2') }),
  )
})

test.each([
  'restart-zk --password "$PASSWORD" {id}',
  'PASSWORD=$(cat /run/secrets/zk) restart-zk',
  'restart-zk --password-file /run/secrets/zk --token /run/secrets/token',
  'sshpass -e ssh -p 2222 zk1 systemctl restart zookeeper',
  'sshpass -f /run/secrets/ssh ssh zk1 systemctl restart zookeeper',
  'ssh -o PasswordAuthentication=no ops@zk1 sudo -u zookeeper restart',
  'docker exec -u 1000:1000 zk1 sh -c true',
  'curl -s -u "ops:$PASSWORD" https://deploy:8443/restart/1',
  'bypass=1 systemctl restart zookeeper@1',
])('%s contains no secret', (command) => {
  expect(() => refuseLiteralSecret(command)).not.toThrow()
})
