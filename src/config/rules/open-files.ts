import { filesRule } from './rule.ts'

export const rule = filesRule(
  {
    id: 'L-M10',
    code: 'config.open-files',
    level: 'MEDIUM',
    summary: 'The open file limit is too low.',
    cause: "The user's limit is below 4096, and each connection uses a file descriptor.",
    evidence: 'The limit.',
    remedy: 'Set LimitNOFILE in the unit, or nofile in limits.conf, to 8192 or more.',
    source: 'zkops help health; zkops help diagnose',
  },
  function* ({ members, facts }) {
    const limit = facts.host?.openFiles
    const member = members[0]
    if (limit == null || limit >= 4096 || member === undefined) return
    yield { member, key: 'nofile', message: `the open file limit is ${limit}`, evidence: { limit } }
  },
)
