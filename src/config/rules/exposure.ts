/* Lint rules about what a client can do without a login, and about monitoring endpoints that are switched off. */

import {
  adminAddress,
  adminSettings,
  isAdminOptIn,
  needsCertificate,
  switchOf,
  TREE_COMMANDS,
} from '../admin-server.ts'
import { listItems } from '../keys/meaning.ts'
import { isOn, settingOf } from '../member.ts'
import { isSince } from '../release.ts'
import { secretArguments, secretSettings } from '../secret-settings.ts'
import { hostKind } from '../topology.ts'
import { memberRule, type Rule, whenSet } from './rule.ts'

/** These whitelist entries let any client list all watches, which can stall the server. */
const EXPENSIVE_COMMANDS = new Set(['*', 'wchc', 'wchp'])
const RISKY_COMMANDS = new Set([...EXPENSIVE_COMMANDS, 'cons', 'dump', 'stat', 'crst', 'srst', 'stmk', 'envi'])

export const EXPOSURE_RULES: readonly Rule[] = [
  memberRule({
    code: 'config.skip-acl',
    level: 'ERROR',
    isRisk: true,
    summary: 'ACL checks are disabled.',
    cause: 'With skipACL=yes, any client can read, change and delete any znode.',
    evidence: 'The line.',
    remedy: 'Remove skipACL. To regain access to protected znodes, use the superuser.',
    source: 'ZooKeeperServer.skipACL',
    check: whenSet('skipACL', 'yes', 'every client has unrestricted access'),
  }),
  memberRule({
    code: 'config.admin-exposed',
    level: 'HIGH',
    isRisk: true,
    summary: 'The AdminServer is exposed without authentication.',
    cause:
      'The AdminServer listens on all addresses without HTTPS and client certificates. It exposes the configuration file and all system properties, including passwords.',
    evidence: 'The AdminServer address.',
    remedy:
      'Set admin.enableServer=false; checks then need mntr and conf in 4lw.commands.whitelist. To keep the AdminServer, set admin.serverAddress=127.0.0.1, or admin.forceHttps=true and admin.needClientAuth=true, and run lint again.',
    source: 'JettyAdminServer; Commands',
    *check(member, { release }) {
      const address = adminAddress(member, release)
      // The address is null if the AdminServer is disabled.
      if (address === null || hostKind(address) === 'loopback') return
      if (needsCertificate((key) => isOn(member, key, release))) return
      yield {
        setting: settingOf(member, 'admin.serverAddress'),
        key: 'admin.serverAddress',
        message: `the AdminServer listens on ${address} without authentication`,
        evidence: { address },
      }
    },
  }),
  memberRule({
    code: 'config.admin-restore',
    level: 'ERROR',
    isRisk: true,
    summary: 'Any client that can reach the AdminServer can download or replace the tree.',
    cause:
      'Snapshot and restore require all permissions on the root znode, which its default ACL grants to everyone. The ACLs of other znodes are not checked. On loopback, every user of the host is such a client.',
    evidence: 'The AdminServer address and the commands. The root ACL cannot be checked from configuration files.',
    remedy: 'Set admin.restore.enabled=false and admin.snapshot.enabled=false, or restrict the ACL of /.',
    source: 'CVE-2025-58457; Commands.RestoreCommand',
    *check(member, { release }) {
      const address = adminAddress(member, release)
      // The snapshot and restore commands exist since 3.9, and are enabled by default.
      if (release.minor < 9 || address === null) return
      const commands = TREE_COMMANDS.filter(
        (name) => settingOf(member, switchOf(name))?.value.toLowerCase() !== 'false',
      )
      if (commands.length === 0) return
      const isLocal = hostKind(address) === 'loopback'
      if (isLocal && needsCertificate((key) => isOn(member, key, release))) return
      const clients = isLocal ? "every user of the host can run the AdminServer's" : 'AdminServer clients can run'
      yield {
        key: 'admin.restore.enabled',
        level: isLocal ? 'HIGH' : undefined,
        message: `${clients} ${commands.join(' and ')} unless the ACL of / is restricted`,
        evidence: { address, commands },
      }
    },
  }),
  memberRule({
    code: 'config.admin-secrets',
    level: 'HIGH',
    summary: 'The AdminServer shows a secret to every user of the host.',
    cause:
      'Its command system_properties needs no login, and prints the settings of zoo.cfg and the JVM flags. A digest is harmless if its password is long and random, which the files do not show.',
    evidence: 'The keys; never the values.',
    remedy:
      'Set admin.enableServer=false; checks then need mntr and conf in 4lw.commands.whitelist. Or set admin.forceHttps=true and admin.needClientAuth=true.',
    source: 'Commands.SystemPropertiesCommand',
    *check(member, { release }) {
      const address = adminAddress(member, release)
      // config.admin-exposed reports every other address.
      if (address === null || hostKind(address) !== 'loopback') return
      if (needsCertificate((key) => isOn(member, key, release))) return
      const keys = secretSettings(member).map(({ key }) => key)
      if (keys.length === 0) return
      yield {
        key: 'admin.enableServer',
        message: `every user of the host can read ${keys.join(' and ')} from the AdminServer`,
        evidence: { address, keys },
      }
    },
  }),
  memberRule({
    code: 'config.secret-flag',
    level: 'HIGH',
    summary: 'A JVM flag shows a secret in the process list.',
    cause: 'Every user of a host can read the arguments of its processes.',
    evidence: 'The name of the flag; never the value.',
    remedy:
      'Remove the flag, and change the secret. For -Dzookeeper.KEY, set KEY in a zoo.cfg that other users cannot read.',
    source: 'proc_pid_cmdline(5)',
    *check(member) {
      for (const setting of secretArguments(member)) {
        yield { setting, message: `every user of the host can read -D${setting.key} in the process list` }
      }
    },
  }),
  memberRule({
    code: 'config.admin-off',
    level: 'MEDIUM',
    summary: 'The AdminServer is configured but does not start.',
    cause: 'Since 3.10, the AdminServer starts only with admin.enableServer=true. The server logs nothing about it.',
    evidence: 'The AdminServer settings that have no effect.',
    remedy: 'Set admin.enableServer=true, or admin.enableServer=false if nothing uses the AdminServer.',
    source: 'AdminServerFactory',
    *check(member, { release }) {
      if (!isAdminOptIn(release) || settingOf(member, 'admin.enableServer') !== undefined) return
      const keys = adminSettings(member)
      if (keys.length === 0) return
      yield {
        key: 'admin.enableServer',
        message: `the AdminServer is off despite ${keys.join(' and ')}: ${release.name} requires admin.enableServer=true`,
        evidence: { keys },
      }
    },
  }),
  memberRule({
    code: 'config.four-letter-words-wide',
    level: 'MEDIUM',
    summary: 'The whitelist allows four-letter commands that are expensive or change server state.',
    cause: 'The whitelist is *, or includes wchc, wchp, cons, dump, stat, crst, srst, stmk or envi.',
    evidence: 'The commands.',
    remedy: 'Limit 4lw.commands.whitelist to srvr, mntr, ruok, isro, conf.',
    source: 'FourLetterCommands',
    *check(member) {
      const setting = settingOf(member, '4lw.commands.whitelist')
      const whitelist = listItems(setting?.value)
      const riskyCommands = whitelist.filter((word) => RISKY_COMMANDS.has(word))
      if (riskyCommands.length === 0) return
      const isExpensive = riskyCommands.some((word) => EXPENSIVE_COMMANDS.has(word))
      const effect = isExpensive ? ': any client can stall the server by listing all watches' : ''
      yield {
        setting,
        // An undefined level keeps the level of the rule.
        level: isExpensive ? undefined : 'LOW',
        message: `the whitelist includes ${riskyCommands.join(', ')}${effect}`,
        evidence: { words: riskyCommands },
      }
    },
  }),
  memberRule({
    code: 'config.four-letter-words-narrow',
    level: 'LOW',
    summary: 'The server does not report its metrics.',
    cause: 'The whitelist lacks mntr and the AdminServer is disabled, as it is by default since 3.10.',
    evidence: 'The missing command.',
    remedy: 'Add mntr to 4lw.commands.whitelist.',
    source: 'FourLetterCommands',
    *check(member, { release }) {
      const setting = settingOf(member, '4lw.commands.whitelist')
      // Older releases have no whitelist, and the default whitelist of 3.4 includes mntr.
      if (!isSince(release, '3.4.10 3.5.3') || (setting === undefined && release.minor === 4)) return
      const whitelist = listItems(setting?.value)
      if (whitelist.includes('*') || whitelist.includes('mntr') || adminAddress(member, release) !== null) return
      const isOffByDefault = isAdminOptIn(release) && settingOf(member, 'admin.enableServer') === undefined
      const adminNote = isOffByDefault ? `, and the AdminServer of ${release.name} is off by default` : ''
      yield {
        setting,
        key: '4lw.commands.whitelist',
        message: `the whitelist does not include mntr${adminNote}`,
        remedy: isOffByDefault ? 'Add mntr to 4lw.commands.whitelist, or set admin.enableServer=true.' : undefined,
        evidence: { missing: ['mntr'] },
      }
    },
  }),
  memberRule({
    code: 'config.metrics-exposed',
    level: 'LOW',
    summary: 'Metrics are exposed on all addresses.',
    cause: 'The Prometheus endpoint listens on every address.',
    evidence: 'The endpoint address.',
    remedy: 'Set metricsProvider.httpHost (3.8 and later) to an address that only monitoring reaches.',
    source: 'PrometheusMetricsProvider',
    *check(member, { release }) {
      const usesPrometheus = settingOf(member, 'metricsProvider.className')?.value.endsWith('PrometheusMetricsProvider')
      if (release.minor < 6 || !usesPrometheus) return
      const setting = settingOf(member, 'metricsProvider.httpHost')
      // Releases before 3.8 ignore httpHost, and always listen on every address.
      const host = release.minor < 8 ? '0.0.0.0' : (setting?.value ?? '0.0.0.0')
      if (hostKind(host) === 'wildcard') {
        yield { setting, key: 'metricsProvider.httpHost', message: 'the Prometheus endpoint listens on every address' }
      }
    },
  }),
]
