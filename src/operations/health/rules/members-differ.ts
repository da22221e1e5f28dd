import { idOf, stateOf } from '../../../net/observe/model.ts'
import { rule } from '../rule.ts'

export const membersDiffer = rule(
  {
    code: 'health.members-differ',
    summary: 'The ensemble membership differs from the inventory or the configuration file.',
    cause: 'Members were added or removed without updating the inventory, or the file is not the one in use.',
    evidence: 'The ids that appear on only one side, and the roles that differ.',
    remedy: 'Update zkops.yaml or zoo.cfg to match the running membership: zkops reconfig show',
    source: 'conf, voting_view or /zookeeper/config, compared with the inventory',
  },
  function* ({ expected, membership, members }) {
    if (expected.servers === null || membership === null) return
    const listsObservers = membership.from !== 'voting-view'
    const wanted = expected.servers.filter(({ role }) => listsObservers || role === 'participant')
    const reported = [...membership.servers.values()].map(({ id, role }) => ({ id: Number(id), role }))
    const idsMissingFrom = (a: readonly { readonly id: number }[], b: readonly { readonly id: number }[]) =>
      a.filter(({ id }) => !b.some((one) => one.id === id)).map(({ id }) => id)
    const unknown = idsMissingFrom(reported, expected.servers)
    const missing = idsMissingFrom(wanted, reported)
    const roles = reported.filter(({ id, role }) => expected.servers!.some((one) => one.id === id && one.role !== role))
    const joining = missing.filter((id) => members.some((one) => idOf(one) === id && stateOf(one) === 'following'))
    const absent = missing.filter((id) => !joining.includes(id))
    // A dynamic configuration changes only on request, so an unlisted server was either removed or not yet added.
    const onlyStale = Boolean(membership.version) && unknown.length + joining.length + roles.length === 0
    const differences = [
      unknown.length === 0 ? '' : `${unknown.join(', ')} not expected`,
      absent.length === 0 ? '' : `${absent.join(', ')} missing`,
      ...joining.map((id) => `server ${id} is running, but has not been added or was removed`),
      roles.length === 0 ? '' : `${roles.map(({ id, role }) => `${id} is ${role}`).join(', ')}`,
    ].filter((part) => part !== '')
    if (differences.length === 0) return
    const evidence = { unknown, missing, roles: roles.map(({ id }) => id) }
    if (onlyStale && !members.some((one) => one.answer !== null && absent.includes(idOf(one) ?? -1))) {
      const message = `listed, but not a member: ${absent.map((id) => `server ${id}`).join(', ')}`
      return yield {
        severity: 'info',
        message,
        evidence,
        remedy: 'If a server was removed, delete its entry from zkops.yaml.',
      }
    }
    yield {
      severity: 'warning',
      message: `the membership differs from the expected one: ${differences.join('; ')}`,
      evidence,
    }
  },
)
