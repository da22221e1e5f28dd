import { settingOf } from '../member.ts'
import { memberRule } from './rule.ts'

/** Any client can stall a server by listing all its watches. */
const EXPENSIVE = new Set(['*', 'wchc', 'wchp'])
const RISKY = new Set([...EXPENSIVE, 'cons', 'dump', 'stat', 'crst', 'srst', 'stmk', 'envi'])

export const rule = memberRule(
  {
    id: 'L-X04',
    code: 'config.four-letter-words-wide',
    level: 'MEDIUM',
    summary: 'The whitelist allows four-letter commands that are expensive or change server state.',
    cause: 'The whitelist is *, or includes wchc, wchp, cons, dump, stat, crst, srst, stmk or envi.',
    evidence: 'The commands.',
    remedy: 'Limit 4lw.commands.whitelist to srvr, mntr, ruok, isro, conf.',
    source: 'FourLetterCommands',
  },
  function* (member) {
    const setting = settingOf(member, '4lw.commands.whitelist')
    const words = setting?.value.split(',').map((word) => word.trim()) ?? []
    const risky = words.filter((word) => RISKY.has(word))
    if (risky.length === 0) return
    const isExpensive = risky.some((word) => EXPENSIVE.has(word))
    yield {
      setting,
      level: isExpensive ? undefined : 'LOW',
      message: `the whitelist includes ${risky.join(', ')}${isExpensive ? ': any client can stall the server by listing all watches' : ''}`,
      evidence: { words: risky },
    }
  },
)
