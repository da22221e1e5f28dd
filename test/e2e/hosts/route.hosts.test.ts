/* What a change needs from the route to its members is tried before the stop. Servers, ssh, sudo and the firewall are real. */
import { expect, test } from 'vitest'
import { emptyHost, operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { deployEnsemble } from '../../helpers/hosts/ensemble.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { describeInFull, describeOnHosts } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const LIMIT = { timeout: 900_000 }
const RESTORE = 'zkops backup restore --repo backups --ensemble prod --install --confirm prod --execute'
const DATA = '/var/lib/zookeeper'
const LOGS = '/var/lib/zookeeper-log'
const STANDALONE = { members: 1, properties: { 'server.1': undefined } }
const BACKUP = 'zkops znode create /app good --execute && zkops backup create --ensemble prod --repo backups'

/** Like `ufw limit ssh`, it rejects a sixth connection within 30 seconds. The counter has all attempts. */
const SSH_LIMIT = `table inet logins {
  chain input {
    type filter hook input priority 0
    tcp dport 22 tcp flags syn / syn,ack counter limit rate over 2/minute burst 5 packets reject with tcp reset
  }
}
`

describeOnHosts('under a limit on the rate of ssh connections', () => {
  test('the repair of a running member logs in once to each host', LIMIT, async () => {
    await using ensemble = await deployEnsemble()
    const { ids, host, operator, starts } = ensemble
    for (const id of ids) await host(id).must('nft -f -', { input: SSH_LIMIT })
    const { type } = operatorShell(operator)
    await type('zkops data repair --member 1 --remedy data.resync --execute')
    const logins = async (id: number) =>
      Number(/packets (\d+) bytes/.exec(await host(id).must('nft list table inet logins'))![1])
    expect([await logins(1), await starts(1)]).toEqual([1, 2])
    for (const id of [2, 3]) expect(await logins(id)).toBeLessThanOrEqual(1)
    expect(await type('pgrep -ax ssh; ls /tmp | grep zkops; true')).toBe('')
  })
})

describeInFull("with a login that works only through the user's shared connections", () => {
  const SSH_CONFIG = [
    'ControlPath ~/.ssh/%C',
    'RemoteCommand tmux attach',
    'RequestTTY force',
    'PermitLocalCommand yes',
    'LocalCommand echo connected',
    'LocalForward 12181 localhost:2181',
    'ExitOnForwardFailure yes',
  ]

  test('the address, the saved inventory and the relay work with two sessions for each host', LIMIT, async () => {
    await using ensemble = await deployEnsemble({ inventory: { via: 'exec', timeout: '30s' } })
    const { ids, host, operator, starts } = ensemble
    const { type } = operatorShell(operator)
    for (const id of ids) {
      await host(id).must("echo 'MaxSessions 2' >>/etc/ssh/sshd_config && systemctl restart ssh")
      await type(`ssh -o ConnectionAttempts=9 -o 'ControlPath ~/.ssh/%C' -MNf zk${id} </dev/null >/dev/null 2>&1`)
    }
    await operator.write('.ssh/config', `${SSH_CONFIG.join('\n')}\n`, 'admin')
    await type('rm .ssh/id_ed25519')

    await type('zkops create /app v -y && zkops restart 2 -y && rm zkops.yaml')
    expect(await type('zkops get /app -c ssh://zk1 --sudo')).toContain('v')
    await type('zkops init ssh://zk1 --sudo -y && zkops logs')
    expect(await starts(2)).toBe(2)
    for (const id of ids) await type(`ssh -O check zk${id}`)
  })
})

describeInFull('a restore is refused before the stop', () => {
  test(
    'if the old files do not fit, if exec carries no files, and while a container holds the lease',
    LIMIT,
    async () => {
      await using ensemble = await deployEnsemble({
        ...STANDALONE,
        prepare: async (host) =>
          void (await host.must(`mount -t tmpfs -o size=2m small ${LOGS} && mkdir -p /srv/big/version-2 &&
          ln -s /srv/big/version-2 ${LOGS}/version-2 && chown -R zookeeper: /srv/big ${LOGS}`)),
      })
      const { operator, writeInventory, starts } = ensemble
      const host = ensemble.host(1)
      const { type, undo } = operatorShell(operator)
      const value = async () => (await type('zkops znode get /app')).trim()
      await type(`${BACKUP} && zkops znode set /app bad --execute && head -c 900000 /dev/urandom >large`)
      await type('for name in a b c; do zkops znode create /$name --file large --execute || exit; done')
      expect(await type(RESTORE, 5)).toContain(`${LOGS}/version-2 on server 1 (zk1) is on another file system`)

      await host.must(`install -d -o zookeeper /srv/big/undo && ln -s /srv/big/undo ${LOGS}/zkops-undo`)
      for (const [flag, problem] of [
        ['-tt', 'terminal'],
        ['-n', 'standard input'],
      ]) {
        await writeInventory({ exec: `ssh ${flag} {host} sudo -n sh -c {command}` })
        expect(await type(RESTORE, 5)).toContain(problem)
      }
      expect(await starts(1)).toBe(1)

      await writeInventory({
        start: 'touch /run/waits; until [ -e /run/go ]; do sleep 0.2; done; systemctl start zookeeper',
      })
      const restoring = type(RESTORE)
      await until('the restore waits', async () => (await host.run('test -e /run/waits')).exitCode === 0)
      const inContainer =
        'cd ~admin && unshare --pid --fork --mount-proc runuser -u admin -- zkops data repair --member 1 --dry-run'
      expect(await operator.run(inContainer)).toMatchObject({
        exitCode: 5,
        stdout: expect.stringContaining('is being changed by'),
      })
      await host.must('touch /run/go')
      const restored = await restoring
      expect(await value()).toBe('good')
      expect(await host.must('ls /srv/big/undo/*/old-1-version-2')).toMatch(/^log\./)
      await undo(restored, '--execute')
      expect(await value()).toBe('bad')
    },
  )

  test('but copies the old files of a mount point if they fit, and says who gets a new disk', LIMIT, async () => {
    await using ensemble = await deployEnsemble({
      ...STANDALONE,
      prepare: async (host) =>
        void (await host.must(
          `install -d -o zookeeper ${LOGS}/version-2 && mount --bind ${LOGS}/version-2 ${LOGS}/version-2`,
        )),
    })
    const host = ensemble.host(1)
    const { type, undo } = operatorShell(ensemble.operator)
    const value = async () => (await type('zkops znode get /app')).trim()
    await type(`${BACKUP} && zkops znode set /app bad --execute`)
    await ensemble.writeInventory({ start: 'false' })
    const restored = await type(RESTORE, 6)
    expect(restored).toContain('its old files are copied')
    expect(await type('zkops data repair --member 1 --dry-run')).toMatch(/"zkops backup restore\b.* is unfinished/)
    await ensemble.writeInventory()
    await type(RESTORE)
    expect(await value()).toBe('good')
    await undo(restored, '--execute')
    expect(await value()).toBe('bad')

    await host.must(`systemctl disable --now zookeeper; rm /etc/systemd/system/zookeeper.service; systemctl daemon-reload
      umount ${LOGS}/version-2; for disk in ${DATA} ${LOGS}; do mount -t tmpfs -o mode=755 new $disk; done
      install -d -o zookeeper /var/log/zookeeper`)
    await host.write(
      '/usr/local/bin/zk',
      '#!/bin/sh\nexec runuser -u zookeeper -- env ZOOCFGDIR=/etc/zookeeper ZOO_LOG_DIR=/var/log/zookeeper /opt/zookeeper/bin/zkServer.sh "$1"\n',
    )
    await ensemble.writeInventory({
      restart: undefined,
      stop: 'sh /usr/local/bin/zk stop',
      start: 'sh /usr/local/bin/zk start',
    })
    const plan = await type(RESTORE.replace('--execute', '--dry-run'))
    await host.must(/first run there: (.*)/.exec(plan)![1]!.replace('USER', 'zookeeper'))
    await type(RESTORE)
    expect(await value()).toBe('good')
  })
})

describeInFull('an installation', () => {
  test('is refused through an exec that carries no files', LIMIT, async () => {
    await using network = await startNetwork()
    const [operator] = await Promise.all([network.start('operator'), emptyHost(network, 1)])
    for (const [flag, remedy] of [
      ['-tt', '!requiretty'],
      ['-n', 'Remove -n'],
    ]) {
      const prod = { exec: `ssh ${flag} {host} sudo -n sh -c {command}`, servers: [{ id: 1, host: 'zk1' }] }
      await operator.write('zkops.yaml', JSON.stringify({ ensembles: { prod } }), 'admin')
      const generate = 'zkops config generate --profile small --inventory zkops.yaml --install --execute'
      expect(await operatorShell(operator).type(generate, 5)).toContain(remedy)
    }
  })
})
