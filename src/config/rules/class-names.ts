/*
 * Finds settings that name a class which the release does not bundle. The server's class path is unknown, so a class
 * that appears to come from another vendor is accepted.
 */

import { didYouMean } from '../../support/did-you-mean.ts'
import { isReadBy, keySpec } from '../keys/table.ts'
import { type Member, settingOf } from '../member.ts'
import type { Release } from '../release.ts'
import type { MemberIssue } from './rule.ts'

const QUALIFIED_CLASS_NAME = /^[\w$]+(\.[\w$]+)+$/
const PACKAGE = 'org.apache.zookeeper.'

export function unknownClass(member: Member, key: string, release: Release): MemberIssue | undefined {
  const classes = bundledClasses(key, release).map((name) => PACKAGE + name)
  if (classes.length === 0) return undefined
  const spec = keySpec(key)
  const setting = settingOf(member, key)
  if (setting === undefined || (spec !== undefined && !isReadBy(spec, release))) return undefined

  const { value } = setting
  // Classes of other vendors may be on the server's class path.
  const isThirdParty = QUALIFIED_CLASS_NAME.test(value) && !didYouMean(value.slice(0, PACKAGE.length), [PACKAGE])
  if (classes.includes(value) || isThirdParty) return undefined

  const nearestClass = classes.find((name) => name.endsWith(`.${value}`)) ?? didYouMean(value, classes)
  // The package of another Apache project may resemble ZooKeeper's, without being a misspelling of it.
  const isPlugin = nearestClass === undefined && value.startsWith('org.apache.') && !value.startsWith(PACKAGE)
  if (isPlugin) return undefined
  return {
    setting,
    message: `ZooKeeper ${release.name} has no class "${value}" for ${key}`,
    // A server starts without an authentication provider or audit logger that it does not use.
    level: /^(authProvider|audit)\./.test(key) ? 'HIGH' : 'ERROR',
    remedy: nearestClass === undefined ? undefined : `Set ${setting.key}=${nearestClass}`,
    evidence: { value, didYouMean: nearestClass ?? null },
  }
}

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
      const names = ['SASL', 'Digest', 'IP']
      if (minor >= 5) names.push('X509')
      if (minor >= 6) names.push('Key', 'Ensemble')
      return names.map((name) => `server.auth.${name}AuthenticationProvider`)
    }
    default:
      return []
  }
}
