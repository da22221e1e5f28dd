/*
 * Polls members with a short wait. If a member has not responded by then, its previous response is reused, and the
 * query stays open until its own timeout.
 */

import { withTimeout } from '../../support/with-timeout.ts'
import { observeMember, routeTo } from './member.ts'
import {
  addressKey,
  type MemberAddress,
  type MemberResponse,
  type ObservedMember,
  type ObserveOptions,
} from './model.ts'

export interface CachingPoller {
  readonly query: (address: MemberAddress, options: ObserveOptions) => Promise<ObservedMember>
  /** When a response arrived, as a `performance.now()` timestamp. */
  answeredAt(answer: MemberResponse): number | undefined
  /** Whether the member's latest `query` received this response, rather than reusing a cached one. */
  isFresh(answer: MemberResponse): boolean
}

/**
 * The first query of a member has no earlier response to fall back on, so it is awaited for `firstMaxWaitMs`. Through
 * a relay, whose delay says nothing about the server, it is awaited to its end.
 */
export function createCachingPoller(maxWaitMs: number, firstMaxWaitMs: number): CachingPoller {
  const pendingQueries = new Map<string, Promise<ObservedMember>>()
  const last = new Map<string, ObservedMember>()
  const times = new WeakMap<MemberResponse, number>()
  const reused = new WeakSet<MemberResponse>()
  const begin = (key: string, address: MemberAddress, options: ObserveOptions): Promise<ObservedMember> => {
    const pending = observeMember(address, options)
      .then((member) => {
        if (member.answer !== null) times.set(member.answer, performance.now())
        last.set(key, member)
        return member
      })
      .finally(() => pendingQueries.delete(key))
    pendingQueries.set(key, pending)
    return pending
  }
  return {
    answeredAt: (answer) => times.get(answer),
    isFresh: (answer) => !reused.has(answer),
    async query(address, options) {
      const key = `${address.id ?? ''}@${addressKey(address)}`
      const isFirst = !pendingQueries.has(key) && !last.has(key)
      const waitMs = isFirst ? firstMaxWaitMs : maxWaitMs
      const pending = pendingQueries.get(key) ?? begin(key, address, options)
      if (isFirst && options.routes != null && (await routeTo(address, options)) !== null) return pending
      const answered = await withTimeout(pending, waitMs)
      if (answered !== undefined) return answered
      const earlier = last.get(key) ?? NO_RESPONSE_YET
      if (earlier.answer !== null) reused.add(earlier.answer)
      return { ...earlier, address }
    },
  }
}

const NO_RESPONSE_YET: Pick<ObservedMember, 'answer' | 'failures'> = {
  answer: null,
  failures: [{ source: '4lw', code: 'server.slow', message: 'no response yet' }],
}
