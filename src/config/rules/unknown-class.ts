import { didYouMean } from '../../support/did-you-mean.ts'
import { isReadBy, keySpec } from '../keys/table.ts'
import { settingOf } from '../member.ts'
import type { Release } from '../release.ts'
import { memberRule, type Rule } from './rule.ts'

const PACKAGE = 'org.apache.zookeeper.'

/** Returns the bundled classes that a key can name, relative to ZooKeeper's package. */
function bundledClasses(key: string, { minor }: Release): readonly string[] {
  switch (key.startsWith('authProvider.') ? 'authProvider.N' : key) {
    case 'serverCnxnFactory':
      return ['server.NIOServerCnxnFactory', 'server.NettyServerCnxnFactory']
    case 'watchManagerName':
      return ['server.watch.WatchManager', 'server.watch.WatchManagerOptimized']
    case 'audit.impl.class':
      return [minor >= 8 ? 'audit.Slf4jAuditLogger' : 'audit.Log4jAuditLogger']
    case 'metricsProvider.className':
      return ['impl.Default', 'impl.Null', 'prometheus.Prometheus'].map((name) => `metrics.${name}MetricsProvider`)
    case 'authProvider.N': {
      const names = [
        'SASL',
        'Digest',
        'IP',
        ...(minor >= 5 ? ['X509'] : []),
        ...(minor >= 6 ? ['Key', 'Ensemble'] : []),
      ]
      return names.map((name) => `server.auth.${name}AuthenticationProvider`)
    }
    default:
      return []
  }
}

export const rule: Rule = memberRule(
  {
    id: 'L-J04',
    code: 'config.unknown-class',
    level: 'ERROR',
    summary: 'A setting names a class that ZooKeeper does not provide.',
    cause:
      'The name is misspelled, lacks its package, or belongs to another release. The server exits or runs without the feature.',
    evidence: 'The class, and the most similar bundled class.',
    remedy: 'Correct the class name. If the class is your own, add it to the class path and ignore this finding.',
    source: 'ServerCnxnFactory.createFactory, WatchManagerFactory, ProviderRegistry',
  },
  function* (member, { release }) {
    const properties = [...member.flags.keys()].map((name) => name.replace(/^zookeeper\./, ''))
    for (const key of new Set([...member.settings.keys(), ...properties])) {
      const classes = bundledClasses(key, release).map((name) => PACKAGE + name)
      if (classes.length === 0) continue
      const spec = keySpec(key)
      const setting = settingOf(member, key) ?? member.flags.get(`zookeeper.${key}`)
      if (setting === undefined || (spec !== undefined && !isReadBy(spec, release))) continue
      const { value } = setting
      // Classes of other vendors may be on the server's class path.
      const isThirdParty = /^[\w$]+(\.[\w$]+)+$/.test(value) && !didYouMean(value.slice(0, PACKAGE.length), [PACKAGE])
      if (classes.includes(value) || isThirdParty) continue
      const nearest = classes.find((name) => name.endsWith(`.${value}`)) ?? didYouMean(value, classes)
      const isPlugin = nearest === undefined && value.startsWith('org.apache.') && !value.startsWith(PACKAGE)
      if (isPlugin) continue
      yield {
        setting,
        message: `ZooKeeper ${release.name} has no class "${value}" for ${key}`,
        // A server starts without an authentication provider or audit logger that it does not use.
        level: /^(authProvider|audit)\./.test(key) ? 'HIGH' : 'ERROR',
        remedy: nearest === undefined ? undefined : `Set ${setting.key}=${nearest}`,
        evidence: { value, didYouMean: nearest ?? null },
      }
    }
  },
)
