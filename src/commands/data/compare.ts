import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { html, juteMaxbuffer } from '../../cli/flags/common.ts'
import { DATA_DIRECTORIES, MEMBERS, MULTI_DATA_DIR_FLAGS, multiInputOf } from '../../cli/flags/input.ts'
import { writeHtmlReport } from '../../datadir/write/write-page.ts'
import type { MemberSelection } from '../../input/open.ts'
import { type CompareDataResult, compareData } from '../../operations/data/compare.ts'
import { membersAgree } from '../../operations/data/snapshot-sync.ts'
import { dataCompareText } from '../../render/data/compare.ts'

export default class DataCompare extends ZkopsCommand {
  static override summary = "Compare members' data directories and find the authoritative one."
  static override description =
    'Run this when members disagree, before wiping any of them. It compares the logs record by record, and the restored trees, but not the sessions. Pass the directories of all members, or copies of them; observers do not count toward a majority.\n\nThe report shows whether the data is the same, conflicting and missing transactions, uncommitted tails, and who would win an election. A directory is recommended only if it is proven to have the committed writes of all others. Otherwise the report names the znodes at risk and the commands that save them.\n\nExits with 0 if all directories have the same tree at the same zxid and there is no warning. Otherwise exits with 1, also for copies that only end at different zxids.'
  static override examples = [
    example('Compare all members through ssh.', '-c ssh://zk1 --sudo'),
    example('Compare two copies.', 'members/1 members/2'),
    example('Write an HTML report of where their histories diverge.', 'members/1 members/2 --html members.html'),
  ]
  static override related = ['log diff', 'ensemble divergence']
  static override archiveInputs = ['places', '--log-dir']
  static override strict = false
  static override args = { places: DATA_DIRECTORIES }
  static override flags = {
    'log-dir': MULTI_DATA_DIR_FLAGS['log-dir'],
    ...MEMBERS,
    trees: Flags.boolean({ summary: 'Also show the digest of each tree at the highest common zxid.' }),
    html,
    'jute-maxbuffer': juteMaxbuffer,
  }

  async run(): Promise<CompareDataResult> {
    const { argv, flags } = await this.parse(DataCompare)
    const input = multiInputOf(argv, flags, this.targets)
    const result = await compareData({
      ...input,
      members: input.members ?? (argv.length === 0 ? await this.allMembers(flags) : undefined),
      trees: flags.trees,
      ...this.context,
    })
    this.present(result, dataCompareText)
    await writeHtmlReport(flags.html, this.config.version, async (pageInfo) => {
      const { dataComparePage } = await import('../../render/html/data-compare.ts')
      return dataComparePage(result, pageInfo)
    })
    process.exitCode = membersAgree(result) ? ExitCode.Ok : ExitCode.Findings
    return result
  }

  /** Undefined if the command has no target that lists its members. */
  private async allMembers({ sudo }: { readonly sudo?: boolean }): Promise<MemberSelection | undefined> {
    const target = await this.targets.hostsIfAny({ sudo })
    return target?.servers.length ? { target: this.targets.lazy({ sudo }), ids: undefined } : undefined
  }
}
