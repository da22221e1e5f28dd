/* Looks up a kind of roll by the name recorded in its journal. */

import { ZkopsError } from '../../support/errors.ts'
import { resumedConfig } from './config.ts'
import { restartKind } from './restart.ts'
import { resumedTls } from './tls.ts'
import { resumedUpgrade } from './upgrade.ts'
import type { KindData, KindName, RollKindOf } from './work.ts'

/** The kinds of roll that other command groups define, keyed by the name recorded in the journal. */
export type OtherKinds = { readonly [K in KindName]?: (data: KindData[K]) => RollKindOf }

const OWN_KINDS: OtherKinds = {
  'roll restart': () => restartKind,
  'roll config': resumedConfig,
  'roll upgrade': resumedUpgrade,
  'roll tls': resumedTls,
}

/** `data` is what the kind stored in the journal. Throws `input.journal` for an unknown kind. */
export function kindOf<K extends KindName>(kind: K, data: KindData[K], others: OtherKinds = {}): RollKindOf {
  const kinds: OtherKinds = { ...OWN_KINDS, ...others }
  if (Object.hasOwn(kinds, kind)) return kinds[kind]!(data)
  throw new ZkopsError('input.journal', `this version of zkops cannot resume "${kind}"`)
}
