import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { exitCodeOfFindings } from '../../cli/exit-codes.ts'
import { juteMaxbuffer } from '../../cli/flags/common.ts'
import { DATA_DIR_FLAGS, DATA_DIRECTORY, MEMBER, type MemberFlags, membersOf } from '../../cli/flags/input.ts'
import type { FreeSpace } from '../../operations/data/free-space.ts'
import { type DataLsResult, listData } from '../../operations/data/ls.ts'
import type { Usage, UsageRow } from '../../operations/data/usage.ts'
import { type UsageSummary, usageSummaryOf } from '../../operations/data/usage-summary.ts'
import { dataLsText } from '../../render/data/ls.ts'
import { usageText } from '../../render/data/usage.ts'
import { selectorOf } from '../../support/selector.ts'

export default class DataLs extends ZkopsCommand {
  static override summary = 'List the snapshots and logs in a data directory.'
  static override description =
    'Show each file with its zxid range, allocated and used size, how it ends, and whether it is in the right directory. Report gaps in the zxid sequence, and mark with > the files that the newest release loads at startup.\n\nBy default only both ends of each log, and the snapshot bytes that a server checks first, are read. --verify reads every record and znode.\n\nExits with 1 on a warning or an error. --usage checks the same one member, and only measures the others.'
  static override examples = [
    example('List the files of this host.'),
    example('List those of a member through ssh.', '-c ssh://zk1 --sudo'),
    example('Read every record and znode of a directory, as JSON.', 'version-2 --verify --json'),
  ]
  static override related = ['data purge', 'data doctor']
  static override archiveInputs = ['directory', '--config', '--log-dir']
  static override args = { directory: DATA_DIRECTORY }
  static override flags = {
    ...DATA_DIR_FLAGS,
    ...MEMBER,
    verify: Flags.boolean({ summary: 'Read every record and znode, and report counts and which files are usable.' }),
    usage: Flags.boolean({
      summary: 'Print one line of used and free space for each member, in place of the files.',
    }),
    'jute-maxbuffer': juteMaxbuffer,
  }

  async run(): Promise<DataLsResult & { readonly usage?: readonly UsageSummary[] }> {
    const { args, flags: typedFlags } = await this.parse(DataLs)
    const need = { inPlace: true, members: 'first', showsAll: typedFlags.usage } as const
    const flags = await this.withDefaultInput(typedFlags, [args.directory], need)
    let freeSpace: FreeSpace = {}
    const listing = listData({
      directory: args.directory,
      verify: flags.verify,
      ...this.input(flags),
      onFreeSpace: (measurement) => {
        freeSpace = measurement
      },
    })
    const { style, isTTY, width } = this.stdoutTerminal
    // An error of the listing is thrown after the lines of the other members.
    const usage = listing.then((result) => ({ ...result, freeSpace })).catch(() => null)
    const rows = flags.usage ? await this.usageRows(usage, flags, typedFlags.member === undefined) : []
    this.print(usageText(rows, style))

    const result = await listing
    process.exitCode = exitCodeOfFindings(result.findings)
    if (flags.usage) {
      const shownFindings = result.findings.filter(({ severity }) => severity !== 'info' || style.verbose)
      if (!this.jsonEnabled()) this.reportAfterOutput(shownFindings)
      this.noteOtherHosts(typedFlags)
      return { ...result, usage: rows.map(usageSummaryOf) }
    }
    this.print(dataLsText(this.completed(result), style, freeSpace, isTTY ? width : undefined))
    this.noteOtherMembers(typedFlags, flags)
    return result
  }

  private async usageRows(
    usage: Promise<Usage | null>,
    flags: MemberFlags,
    includesOthers: boolean,
  ): Promise<UsageRow[]> {
    if (typeof flags.member !== 'number') return [{ usage: await usage }]
    const { membersUsage } = await import('../../operations/data/usage.ts')
    // A request for one member would not look for those that were added after the inventory was saved.
    if (includesOthers) await this.targets.base({ ...selectorOf(flags), reaches: 'hosts' })
    const { target } = membersOf(flags, this.targets)!
    return membersUsage({ target, listed: { id: flags.member, usage }, includesOthers, ...this.context })
  }
}
