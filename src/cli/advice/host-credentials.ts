/* The advice for a denied request on a host whose zkCli.sh has credentials. Pure. */

import type { Resolver } from '../../target/resolver.ts'
import { asRoot } from './access.ts'
import type { Invocation } from './invocation.ts'
import { lineWith } from './repeat.ts'

type Offer = NonNullable<Awaited<ReturnType<Resolver['credentialOffer']>>>

const FLAG = ['--host-credentials']

export function offerText(offer: Offer, invocation: Invocation): string {
  if ('settings' in offer) {
    return `zkCli.sh has client settings in ${offer.settings}. To use them, run: ${lineWith(FLAG, invocation)}`
  }
  const { code, message } = offer.problem
  const mayNeedRoot = code === 'input.unreadable' && invocation.lacksRoot
  if (!mayNeedRoot) return `The client settings of zkCli.sh cannot be used: ${message}.`
  return `zkCli.sh may have client settings, but ${message}. To use them, run: ${asRoot(FLAG, invocation)}`
}
