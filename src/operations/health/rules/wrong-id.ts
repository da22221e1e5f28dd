import { memberRule } from '../rule.ts'

export const wrongId = memberRule(
  {
    code: 'health.wrong-id',
    summary: 'A server reports an unexpected id.',
    cause: 'A copied myid file, swapped addresses, or an outdated inventory.',
    evidence: 'The expected and the reported id.',
    remedy: 'Compare myid with the server.N entries. Never run two members with the same id at the same time.',
    source: 'serverId from conf or the AdminServer',
    expectedInMaintenance: false,
  },
  function* ({ address, answer }) {
    const reportedId = answer?.id ?? null
    if (reportedId === null || address.id === null || reportedId === address.id) return
    // A standalone server reports id 0 whatever its myid is.
    if (answer?.state === 'standalone' && reportedId === 0) return
    const message = `the server reports id ${reportedId}`
    yield { severity: 'error', message, evidence: { expected: address.id, said: reportedId } }
  },
)
